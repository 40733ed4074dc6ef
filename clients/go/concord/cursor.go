package concord

import (
	"bytes"
	"encoding/base64"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/protoadapt"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// shardsMark starts the text of a cursor with shards. Any other cursor is a revisionCursor.
const shardsMark = "shards:"

// revisionCursor matches a revision, with the name of its history if that is known.
var revisionCursor = regexp.MustCompile(`^([0-9]+)(?:@([0-9a-f]{16}))?$`)

// cursor is a point in the history of a range.
type cursor struct {
	// revision is 0 for a range in several shards.
	revision int64

	// shards has the position in each shard, by its first bucket. It is nil if the revision alone is the cursor.
	shards map[string]*storepb.WatchPosition

	// history is the header concord-history that belongs to the revision. It is empty if it is unknown.
	history string
}

func cursorOf(positions []*storepb.WatchPosition) cursor {
	c := cursor{shards: map[string]*storepb.WatchPosition{}}
	for _, position := range positions {
		c.shards[string(position.From)] = position
	}
	return c
}

// parseCursor reads the text form, which all ConcordKV clients share.
func parseCursor(text string) (_ cursor, valid bool) {
	text = strings.TrimSpace(text)
	if parts := revisionCursor.FindStringSubmatch(text); parts != nil {
		revision, err := strconv.ParseInt(parts[1], 10, 64)
		return cursor{revision: revision, history: parts[2]}, err == nil && revision < math.MaxInt64
	}
	encoded, sharded := strings.CutPrefix(text, shardsMark)
	if !sharded {
		return cursor{}, false
	}
	data, err := base64.StdEncoding.DecodeString(encoded)
	message := &storepb.WatchRangeRequest{}
	if err != nil || proto.Unmarshal(data, protoadapt.MessageV2Of(message)) != nil {
		return cursor{}, false
	}
	damaged := slices.ContainsFunc(message.Cursor, func(p *storepb.WatchPosition) bool { return p.Revision <= 0 })
	exact := base64.StdEncoding.EncodeToString(data) == encoded // the decoder skips line breaks and unused bits
	return cursorOf(message.Cursor), len(message.Cursor) > 0 && !damaged && exact && message.Range == nil && !message.PrevKv
}

func (c cursor) text() string {
	if c.shards == nil {
		return strings.TrimSuffix(strconv.FormatInt(c.revision, 10)+"@"+c.history, "@")
	}
	// Only a field with invalid UTF-8 could fail, and positions have no text.
	data, _ := proto.Marshal(protoadapt.MessageV2Of(&storepb.WatchRangeRequest{Cursor: c.positions()}))
	return shardsMark + base64.StdEncoding.EncodeToString(data)
}

// positions returns the positions in the order of their shards.
func (c cursor) positions() []*storepb.WatchPosition {
	return slices.SortedFunc(maps.Values(c.shards), func(a, b *storepb.WatchPosition) int { return bytes.Compare(a.From, b.From) })
}

// advance moves to a later cursor, which needs only the shards that have changed.
func (c *cursor) advance(later cursor) {
	c.revision = later.revision
	if c.shards == nil || later.shards == nil {
		c.shards = maps.Clone(later.shards)
	} else {
		maps.Copy(c.shards, later.shards)
	}
}

// at returns a cursor of at most one shard with another revision.
func (c cursor) at(revision int64) cursor {
	moved := cursor{revision: min(c.revision, revision), shards: maps.Clone(c.shards)}
	for from, position := range moved.shards {
		earlier := *position
		earlier.Revision = revision
		moved.shards[from] = &earlier
	}
	return moved
}
