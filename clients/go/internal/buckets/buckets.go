// Package buckets computes the buckets of keys in a sharded keyspace, as docs/formats/routing.md defines them.
package buckets

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Of returns the bucket of a key or a range, or false if the keys of the range can have different ones.
func Of(p *storepb.Partitioning, key, end []byte) (uint16, bool) {
	from, to, complete := hashedPart(p, key)
	if len(end) > 0 && (!complete || string(end) == "\x00" || string(end) > clientv3.GetPrefixRangeEnd(string(key[:to+1]))) {
		return 0, false
	}
	if complete {
		key = key[from:to]
	}
	return uint16(crc32.Checksum(key, castagnoli) >> 16), true
}

// hashedPart returns the bounds of the tag or the path of a key.
func hashedPart(p *storepb.Partitioning, key []byte) (from, to int, complete bool) {
	switch p.Input {
	case storepb.InputTag:
		from = bytes.IndexByte(key, '{') + 1
		to = from + bytes.IndexByte(key[from:], '}')
		return from, to, from > 0 && to > from
	case storepb.InputPath:
		left := p.PathParts
		for to = 1; to < len(key); to++ {
			if key[to] != '/' {
				continue
			}
			if left--; left == 0 {
				return 0, to, true
			}
		}
	}
	return 0, 0, false
}

// LockNameAdvice suggests another name unless all keys under name/ share a bucket, which no split divides.
func LockNameAdvice(p *storepb.Partitioning, name string) string {
	queue := name + "/"
	if _, _, complete := hashedPart(p, []byte(queue)); complete {
		return ""
	}
	tagged := "{" + cmp.Or(strings.NewReplacer("{", "", "}", "").Replace(name), "lock") + "}"
	switch p.Input {
	case storepb.InputPath:
		missing := max(0, int(p.PathParts)-strings.Count(queue[1:], "/"))
		return fmt.Sprintf("use a name such as %q", name+strings.Repeat("/lock", missing))
	case storepb.InputTag:
		return fmt.Sprintf("use a name such as %q", tagged)
	}
	return fmt.Sprintf("use a name such as %q in a keyspace with --by=hash:tag", tagged)
}
