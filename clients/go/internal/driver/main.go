// Driver runs the commands of clients/contract: one in each line of the input, with one line for each answer.
package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/election"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

const maxLineBytes = 16 << 20

var (
	ctx     = context.Background()
	handles = map[string]any{}

	// errLimit marks the end of a wait, whichever request it has interrupted.
	errLimit = errors.New("the limit has ended the wait")

	errOfBlock = errors.New("the block fails")

	// chosen has the idempotency key of the current command, if it has one.
	chosen []concord.KeyOption

	lastKey, lastResult, lastCounter string
)

func main() {
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, maxLineBytes)
	for input.Scan() {
		words := strings.Split(input.Text(), " ")
		results, err := run(words[0], words[1:])
		if e := (*concord.Error)(nil); errors.As(err, &e) && e.MayHaveApplied {
			lastKey = e.IdempotencyKey
		} else if e != nil {
			lastResult = string(e.EarlierResult())
			lastCounter = cmp.Or(e.Key, "-") + " -"
			if e.TTL > 0 {
				lastCounter = fmt.Sprint(cmp.Or(e.Key, "-"), " ", int(e.TTL.Seconds()))
			}
		}
		if err != nil {
			fmt.Println("error", kindOf(err), codeOf(err), strings.ReplaceAll(err.Error(), "\n", " "))
		} else {
			fmt.Println(strings.Join(append([]string{"ok"}, results...), " "))
		}
	}
	if err := input.Err(); err != nil {
		log.Fatal(err)
	}
}

func kindOf(err error) string {
	var e *concord.Error
	switch {
	case errors.Is(err, errLimit), errors.Is(err, lock.ErrHeld):
		return "timeout"
	case errors.Is(err, concord.ErrLeaseLost):
		return "lost"
	case errors.Is(err, concord.ErrOutcomeUnknown):
		return "unknown"
	case errors.Is(err, concord.ErrCompacted):
		return "compacted"
	case errors.Is(err, concord.ErrUnavailable):
		return "unreachable"
	case errors.Is(err, context.DeadlineExceeded):
		return "timeout"
	case errors.Is(err, concord.ErrClosed), errors.Is(err, concord.ErrSkipped), !strings.HasPrefix(err.Error(), "concord: "):
		return "other"
	case errors.As(err, &e) && e.Endpoint != "", status.Code(err) == codes.FailedPrecondition:
		return "refused"
	}
	return "invalid"
}

func codeOf(err error) string {
	if e := (*concord.Error)(nil); errors.As(err, &e) && e.Name != "" {
		return e.Name
	}
	return "-"
}

func run(command string, words []string) ([]string, error) {
	switch command {
	case "keyed":
		if chosen = []concord.KeyOption{concord.WithIdempotencyKey(words[0])}; words[0] == "-" {
			chosen[0] = concord.WithIdempotencyKey("")
		}
		defer func() { chosen = nil }()
		return run(words[1], words[2:])
	case "last_key":
		return one(cmp.Or(lastKey, "-")), nil
	case "last_counter":
		return one(lastCounter), nil
	case "last_result":
		return one(lastResult), nil
	case "open":
		return nil, open(words[0], words[1], words[2:])
	case "close":
		return nil, closeHandle(handles[words[0]])
	case "next":
		return next(handles[words[0]].(*concord.Watcher), words[1])
	case "scan":
		return collect(handles[words[0]].(*concord.Snapshot).Scan(ctx))
	case "calls":
		return publicCalls()
	case "cursor":
		return one(handles[words[0]].(interface{ Cursor() string }).Cursor()), nil
	case "proclaim":
		return nil, handles[words[0]].(*election.Leadership).Proclaim(ctx, []byte(words[1]))
	case "resume":
		watcher, err := handles[words[0]].(*concord.Snapshot).Watch(ctx)
		handles[words[1]] = watcher
		return nil, err
	case "granted", "held", "lost", "token":
		return askHolder(command, words[0], words[1:])
	case "pairs", "stale", "changes":
		return handles[words[0]].(*countedCopy).ask(command), nil
	}
	client, err := handles[words[0]].(*connection).client()
	if err != nil {
		return nil, err
	}
	switch words = words[1:]; command {
	case "create":
		err = client.CreateKeyspace(ctx, words[0], settingsOf(words[1], words[2], words[3]))
	case "lease":
		handles[words[0]], err = client.Grant(ctx, seconds(words[1]))
	case "watch":
		handles[words[0]], err = client.Watch(ctx, concord.Prefix(words[1]), concord.FromRevision(numberAt(words, 2)))
	case "watch_key":
		handles[words[0]], err = client.Watch(ctx, concord.Key(words[1]), concord.FromRevision(numberAt(words, 2)))
	case "watch_after":
		var start *concord.Snapshot
		if start, err = client.SnapshotAt(concord.Prefix(words[1]), words[2]); err == nil {
			handles[words[0]], err = start.Watch(ctx)
		}
	case "snapshot":
		if len(words) > 2 {
			handles[words[0]], err = client.SnapshotAt(concord.Prefix(words[1]), words[2])
		} else {
			handles[words[0]], err = client.Snapshot(ctx, concord.Prefix(words[1]))
		}
	case "copy":
		handles[words[0]], err = openCopy(client, words[1], words[2:])
	default:
		return useKeys(client, command, words)
	}
	return nil, err
}

func settingsOf(shards, partitioning, replicas string) concord.KeyspaceSettings {
	settings := concord.KeyspaceSettings{Shards: int(number(shards)), Replicas: int(number(replicas))}
	if partitioning == "tag" {
		settings.Partitioning = concord.ByTag
	} else if partitioning != "key" {
		settings.Partitioning, settings.PathSegments = concord.ByPath, int(number(partitioning))
	}
	return settings
}

// connection has a client, or the settings for it.
type connection struct {
	cfg    concord.Config
	opened *concord.Client
}

func (c *connection) client() (_ *concord.Client, err error) {
	if c.opened == nil {
		c.opened, err = concord.Open(ctx, c.cfg)
	}
	return c.opened, err
}

func open(name, endpoints string, words []string) error {
	options := map[string]string{"timeout": "30000", "follow": "0"}
	for _, word := range words {
		option, value, _ := strings.Cut(word, "=")
		options[option] = value
	}
	c := &connection{cfg: concord.Config{
		Endpoints: strings.Split(endpoints, ","), Keyspace: options["keyspace"], Proxy: options["proxy"],
		Username: options["user"], Password: options["password"], FollowMembers: millis(options["follow"]),
		RequestTimeout: millis(options["timeout"]), DialTimeout: millis(options["timeout"]),
	}}
	if options["ca"] != "" {
		var err error
		if c.cfg.TLS, err = concord.LoadTLS(options["ca"], options["cert"], options["key"]); err != nil {
			return err
		}
	}
	handles[name] = c
	if options["hang"] == "" {
		_, err := c.client()
		return err
	}
	// Open logs in, so it is left to the first call.
	first := make(chan struct{}, 1)
	c.cfg.PasswordFunc = func(context.Context) (string, error) {
		select {
		case first <- struct{}{}:
			select {}
		default:
			return options["password"], nil
		}
	}
	return nil
}

func closeHandle(handle any) error {
	switch h := handle.(type) {
	case *connection:
		if h.opened != nil {
			return h.opened.Close()
		}
	case *concord.Lease:
		return h.Revoke(ctx)
	case interface{ Release(context.Context) error }:
		return h.Release(ctx)
	case interface{ Resign(context.Context) error }:
		return h.Resign(ctx)
	case interface{ Close() }:
		h.Close()
	}
	return nil
}

func next(watcher *concord.Watcher, limit string) ([]string, error) {
	limited, cancel := context.WithTimeout(ctx, millis(limit))
	defer cancel()
	event, err := watcher.Next(limited)
	switch {
	case err == context.DeadlineExceeded:
		return nil, nil
	case event.Deleted:
		return one("delete:" + event.KeyValue.Key), err
	}
	return one("put:" + pair(event.KeyValue)), err
}

func pair(kv concord.KeyValue) string { return kv.Key + "=" + string(kv.Value) }

func pairs(kvs []concord.KeyValue) (results []string) {
	for _, kv := range kvs {
		results = append(results, pair(kv))
	}
	return results
}

func single(result int64, err error) ([]string, error) { return one(result), err }

func one(result any) []string { return []string{fmt.Sprint(result)} }

func number(word string) int64 {
	n, err := strconv.ParseInt(word, 10, 64)
	if err != nil {
		log.Fatal(err)
	}
	return n
}

// numberAt returns 0 if the word is missing.
func numberAt(words []string, index int) int64 {
	if index >= len(words) {
		return 0
	}
	return number(words[index])
}

func seconds(word string) time.Duration { return time.Duration(number(word)) * time.Second }

func millis(word string) time.Duration { return time.Duration(number(word)) * time.Millisecond }
