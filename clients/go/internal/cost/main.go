// Command cost is the load program of bench/breadth, whose features.py describes its input.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
)

var value = make([]byte, 200)

// A reader waits for events, and returns their number.
type reader func() (int, error)

// A step is one repetition of a feature.
type step func(number, size int) error

type loads struct {
	steps map[string]step
	watch func(ctx context.Context, key string) (reader, error)
	close func() error
}

func failure[T any](_ T, err error) error { return err }

func (l loads) readEvents(ctx context.Context, count, size int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	read, err := l.watch(ctx, fmt.Sprint("value/", size))
	fmt.Println("ready")
	for events := 0; count > 0 && err == nil; count -= events {
		events, err = read()
	}
	return err
}

func main() {
	ctx := context.Background()
	open := map[string]func(context.Context, string, string) (loads, error){"ours": ours, "usual": usual}[os.Args[1]]
	client := loads{close: func() error { return nil }}
	var idle []reader
	openIdle := func(_, _ int) error {
		read, err := client.watch(ctx, fmt.Sprint("idle/", len(idle)))
		idle = append(idle, read)
		return err
	}
	for {
		var name, first, second string
		_, err := fmt.Scan(&name, &first, &second)
		count, _ := strconv.Atoi(first)
		size, _ := strconv.Atoi(second)
		answer := "done"
		switch step := client.steps[name]; {
		case errors.Is(err, io.EOF):
			return
		case name == "use":
			_ = client.close()
			client, err = open(ctx, first, second)
			client.steps["idle"] = openIdle
		case name == "watch":
			err = client.readEvents(ctx, count, size)
		case step == nil:
			answer = "none"
		default:
			for number := 0; number < count && err == nil; number++ {
				err = step(number, size)
			}
		}
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(answer)
	}
}
