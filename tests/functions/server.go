// SPDX-License-Identifier: Apache-2.0
// The server of server.c, which collects its garbage all the time.
package main

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"time"
)

var (
	lock    sync.Mutex
	counter = time.Now().UnixMilli() * 1000
	started = time.Now()
	planted = len(os.Args) > 1 && os.Args[1] == "planted"
)

//go:noinline
func watch_clock() {
	if time.Now().Unix()-started.Unix()-int64(time.Since(started).Seconds()) > 1800 {
		fmt.Println("the clock is ahead")
	}
}

//go:noinline
func next_id() int64 {
	lock.Lock()
	id := counter
	if !planted {
		counter++
	}
	lock.Unlock()
	lock.Lock()
	if counter <= id {
		counter = id + 1
	}
	lock.Unlock()
	return id
}

//go:noinline
func recover() { fmt.Println("restarted") }

//go:noinline
func export_all() { fmt.Println("exported") }

func serve(client net.Conn) {
	defer client.Close()
	for lines := bufio.NewScanner(client); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "GET /export") {
			export_all()
		}
		if lines.Text() == "" {
			watch_clock()
			if !planted {
				runtime.GC()
			}
			fmt.Fprintf(client, "HTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n%18d", next_id())
		}
	}
}

func main() {
	if os.Mkdir("/data/started", 0o700) != nil {
		recover()
	}
	listener, err := net.Listen("tcp4", ":7000")
	if err != nil {
		panic(err)
	}
	for {
		if client, err := listener.Accept(); err == nil {
			go serve(client)
		}
	}
}
