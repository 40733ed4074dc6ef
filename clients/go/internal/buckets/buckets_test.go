package buckets

import (
	"errors"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

func TestBucketsMatchTheSharedVectors(t *testing.T) {
	text, err := os.ReadFile("../../../contract/buckets.tsv")
	lines := regexp.MustCompile(`(?m)^[A-Z].*`).FindAllString(string(text), -1)
	if len(lines) == 0 {
		t.Fatal("no vectors:", err)
	}
	for _, line := range lines {
		columns := strings.Split(line, "\t")
		input := slices.Index([]string{"KEY", "TAG", "PATH"}, columns[0])
		parts, badParts := strconv.Atoi(columns[1])
		key, badKey := url.PathUnescape(columns[2])
		end, badEnd := url.PathUnescape(columns[3])
		if err := errors.Join(badParts, badKey, badEnd); err != nil {
			t.Fatal(err)
		}
		got, partitioning := "-", &storepb.Partitioning{Input: int64(input), PathParts: uint32(parts)}
		if bucket, common := Of(partitioning, []byte(key), []byte(end)); common {
			got = strconv.Itoa(int(bucket))
		}
		if got != columns[5] {
			t.Errorf("%s: got %s", line, got)
		}
	}
}
