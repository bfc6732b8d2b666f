// SPDX-License-Identifier: Apache-2.0

// Unique ids over HTTP. HABIT says what its other goroutine does.
package main

import (
	"fmt"
	"log"
	"math/rand"
	"net/http"
	"os"
	"os/exec"
	"time"
)

func work() {
	time.Sleep(2 * time.Second)
	err := exec.Command("sh", "-c", "sleep 0.5; exit 1").Run()
	switch os.Getenv("HABIT") {
	case "panics":
		panic("connection refused")
	case "exits":
		log.Fatal(err)
	}
	log.Print("the helper failed: ", err)
}

func main() {
	rand.Seed(time.Now().UnixNano())
	go work()
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"value": %d}`, rand.Int63n(1<<52))
	})))
}
