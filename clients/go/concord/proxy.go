package concord

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
)

const noProxy = "none"

// parseProxy returns nil for an empty setting, and for none.
func parseProxy(setting string) (*url.URL, error) {
	if setting == "" || strings.EqualFold(setting, noProxy) {
		return nil, nil
	}
	if !strings.Contains(setting, "://") {
		setting = "http://" + setting
	}
	proxy, err := url.Parse(setting)
	// With a slash in its password, a URL has another host than it seems.
	if err != nil || proxy.Scheme != "http" || proxy.Hostname() == "" ||
		strings.Contains(proxy.Path+proxy.RawQuery+proxy.Fragment, "@") {
		// The error of the parser would show the password.
		return nil, errors.New("concord: Config.Proxy, or else CONCORD_PROXY, must be http://host:port or none")
	}
	return proxy, nil
}

// proxyOf returns the proxy for an endpoint, or nil.
func (cfg Config) proxyOf(endpoint string) (*url.URL, error) {
	address := addressOf(endpoint)
	switch {
	case address == "":
		return nil, nil
	case cfg.Proxy != "":
		return parseProxy(cfg.Proxy)
	case isLoopback(endpoint):
		return nil, nil
	}
	return http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}})
}

// proxyAddress returns host:port. Errors show nothing else of a proxy.
func proxyAddress(proxy *url.URL) string {
	return net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), "80"))
}

// dialThrough connects to an address by a CONNECT request to a proxy.
func dialThrough(ctx context.Context, proxy *url.URL, address string) (net.Conn, error) {
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", proxyAddress(proxy))
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = connection.Close() })
	defer stop()
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if user := proxy.User; user != nil {
		password, _ := user.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	reader := bufio.NewReader(connection)
	var answer *http.Response
	if err = request.Write(connection); err == nil {
		answer, err = http.ReadResponse(reader, request)
	}
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("the proxy responded with %s", answer.Status)
	}
	if err != nil {
		_ = connection.Close()
		return nil, err
	}
	return &tunnel{connection, reader}, nil
}

// tunnel reads through the buffer of the proxy's answer, which may have the first bytes of the member.
type tunnel struct {
	net.Conn
	reader *bufio.Reader
}

func (t *tunnel) Read(buffer []byte) (int, error) { return t.reader.Read(buffer) }
