// SPDX-License-Identifier: Apache-2.0

//go:build ignore

// Registers, sharded by key: each node keeps a part of them, and forwards other requests.
//
//	server ADDRESS PORT LOG NODE_ADDRESS...
//
// A request is the line "FUNCTION KEY VALUE EXPECTED", and its response "CODE VALUE_FOUND".
// An absent value is "null".
package main

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

type registers struct {
	lock   sync.Mutex
	values map[string]string
	log    *os.File
}

// must ends the process: after a failed write or fsync, the contents of the log are unknown.
func must(err error) {
	if err != nil {
		log.Print(err)
		os.Exit(74)
	}
}

func open(path string) *registers {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	must(err)
	bytes, err := io.ReadAll(file)
	must(err)
	// A torn record has zeros or lacks its end. It was never acknowledged.
	text, _, _ := strings.Cut(string(bytes), "\x00")
	text = text[:strings.LastIndex(text, "\n")+1]
	must(file.Truncate(int64(len(text))))
	must(file.Sync())
	directory, err := os.Open(filepath.Dir(path))
	must(err)
	defer directory.Close()
	must(directory.Sync())
	r := &registers{values: map[string]string{}, log: file}
	for _, line := range strings.Split(text, "\n") {
		if key, value, ok := strings.Cut(line, " "); ok {
			r.values[key] = value
		}
	}
	return r
}

func (r *registers) execute(function, key, value, expected string) string {
	r.lock.Lock()
	defer r.lock.Unlock()
	found, ok := r.values[key]
	if !ok {
		found = "null"
	}
	if function == "cas" && found != expected {
		return "value_mismatch " + found + "\n"
	}
	if function != "read" {
		_, err := fmt.Fprintln(r.log, key, value)
		must(err)
		must(r.log.Sync()) // without this, a power cut loses acknowledged writes
		r.values[key] = value
	}
	return "ok " + found + "\n"
}

// serve answers one request. After an error it closes the connection without a response.
func serve(client net.Conn, r *registers, address, port string, nodes []string) {
	defer client.Close()
	line, err := bufio.NewReader(client).ReadString('\n')
	if err != nil {
		return
	}
	var function, value, expected string
	var key uint64
	if _, err := fmt.Sscan(line, &function, &key, &value, &expected); err != nil {
		return
	}
	owner := nodes[key%uint64(len(nodes))]
	if owner == address {
		io.WriteString(client, r.execute(function, fmt.Sprint(key), value, expected))
		return
	}
	other, err := net.DialTimeout("tcp", net.JoinHostPort(owner, port), time.Second)
	if err != nil {
		return
	}
	defer other.Close()
	other.SetDeadline(time.Now().Add(time.Second))
	io.WriteString(other, line)
	io.Copy(client, other)
}

func main() {
	address, port, nodes := os.Args[1], os.Args[2], os.Args[4:]
	r := open(os.Args[3])
	listener, err := net.Listen("tcp", ":"+port)
	if err != nil {
		log.Fatal(err)
	}
	for {
		if client, err := listener.Accept(); err == nil {
			go serve(client, r, address, port, nodes)
		}
	}
}
