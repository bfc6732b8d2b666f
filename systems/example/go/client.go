// SPDX-License-Identifier: Apache-2.0

//go:build ignore

// Ordeal's client: each input line is one attempt, each output line its outcome.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

type request struct {
	ID        int64
	Function  string
	Args      struct{ Key, Value, Expected *int64 }
	Host      string
	Port      int
	TimeoutMs int64 `json:"timeout_ms"`
}

type object = map[string]any

// word returns the number, or "null".
func word(number *int64) string {
	text, _ := json.Marshal(number)
	return string(text)
}

// attempt sends at most one request. It returns "fail" only if that certainly had no effect.
func attempt(r request) object {
	deadline := time.Now().Add(time.Duration(r.TimeoutMs) * time.Millisecond)
	dialer := net.Dialer{Deadline: deadline}
	server, err := dialer.Dial("tcp", net.JoinHostPort(r.Host, fmt.Sprint(r.Port)))
	if err != nil { // nothing was sent
		return object{"outcome": "fail", "error": "no_connection"}
	}
	defer server.Close()
	server.SetDeadline(deadline)
	fmt.Fprintln(server, r.Function, word(r.Args.Key), word(r.Args.Value), word(r.Args.Expected))
	line, err := bufio.NewReader(server).ReadString('\n')
	if err != nil { // it may have taken effect, or may yet
		return object{"outcome": "unknown", "error": "no_response"}
	}
	code, found, _ := strings.Cut(strings.TrimSpace(line), " ")
	result := object{"code": code}
	if r.Function == "read" || code == "value_mismatch" {
		result["value"] = json.RawMessage(found)
	}
	return object{"outcome": "ok", "result": result}
}

func main() {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	input.Decode(&object{}) // this client's number, and the nodes
	output.Encode(object{"protocol": 1})
	for {
		var r request
		if input.Decode(&r) != nil {
			return
		}
		response := attempt(r)
		response["id"] = r.ID
		output.Encode(response)
	}
}
