//go:build unix

package concord_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

func TestEndpointsMayHaveBlanksCapitalsAndASlash(t *testing.T) {
	must(t, second(open(t, " "+strings.ToUpper(cluster.Nodes[0].Endpoint)+"/\n").Revision(limited(t))))
}

func TestFollowedURLsFitTheGivenEndpoints(t *testing.T) {
	urls := []string{
		"http://a:1/", "http://b:1", "https://c:1", "http://127.0.0.2:1", "http://0.0.0.0:1", "http://[::]:1", "unix://s:1",
	}
	for given, want := range map[string]string{
		"A:1":         "[http://b:1 https://c:1]",
		"https://a:1": "[https://c:1]",
		"localhost:1": "[http://a:1 http://b:1 https://c:1 http://127.0.0.2:1]",
	} {
		equal(t, given, fmt.Sprint(concord.Config{Endpoints: []string{given}}.UsableEndpoints(urls...)), want)
	}
}

func TestProxyGetsItsPasswordAndNoErrorShowsIt(t *testing.T) {
	var authorization atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		authorization.Store(request.Header.Get("Proxy-Authorization"))
		answer.WriteHeader(http.StatusForbidden)
	}))
	defer proxy.Close()
	address := proxy.Listener.Addr().String()
	for setting, want := range map[string]string{
		" HTTP://ann:hush%2F@" + address + "/ ": "through the proxy " + address,
		"socks5://ann:hush@" + address:          "must be http://host:port",
		"http://localhost:1/hush@" + address:    "must be http://host:port",
	} {
		_, err := concord.Open(limited(t), concord.Config{Endpoints: cluster.Endpoints(), Proxy: setting})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%q gave %v", setting, err)
		}
	}
	equal(t, "header", authorization.Load(), any("Basic "+base64.StdEncoding.EncodeToString([]byte("ann:hush/"))))
}

func TestHangingPasswordFuncBlocksNoLaterLogin(t *testing.T) {
	var hang atomic.Bool
	end := make(chan struct{})
	defer close(end)
	ctx, client := limited(t), openWith(t, concord.Config{Username: "ann", PasswordFunc: func(context.Context) (string, error) {
		if hang.Load() {
			<-end
		}
		return "secret", nil
	}})
	client.ForgetToken()
	hang.Store(true)
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	equal(t, "timeout", errors.Is(second(client.Revision(short)), context.DeadlineExceeded), true)
	hang.Store(false)
	must(t, second(client.Revision(ctx)))
}
