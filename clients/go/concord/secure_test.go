//go:build unix

package concord_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/election"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

// A member with TLS, certificates of clients and users.
func TestTLSAndUsers(t *testing.T) {
	ctx, files := limited(t), certificates(t)
	secure, err := testcluster.Start(1, "https", "--trusted-ca-file="+files.authority, "--client-cert-auth",
		"--cert-file="+files.certificate, "--key-file="+files.key)
	must(t, err)
	defer secure.Stop()
	cfg := concord.Config{Endpoints: secure.Endpoints(), RequestTimeout: testTimeout, DialTimeout: testTimeout}
	cfg.TLS, err = concord.LoadTLS(files.authority, files.certificate, files.key)
	must(t, err)
	anonymous, err := concord.Open(ctx, cfg)
	must(t, err)
	defer func() { must(t, anonymous.Close()) }()
	_, err = anonymous.Put(ctx, "open/a", nil)
	must(t, err)

	admin := enableUsers(t, secure, cfg)
	cfg.Username, cfg.Password = "app", "secret"
	client, err := concord.Open(ctx, cfg)
	must(t, err)
	defer func() { must(t, client.Close()) }()
	watcher, err := client.Watch(ctx, concord.Prefix("app/"))
	must(t, err)
	defer watcher.Close()
	_, err = client.Put(ctx, "app/a", nil)
	must(t, err)
	event, err := watcher.Next(ctx)
	must(t, err)
	equal(t, "event", event.KeyValue.Key, "app/a")
	t.Chdir(filepath.Dir(files.key))
	same, err := openSecure(ctx, cfg.Endpoints, cfg.Password)
	must(t, err)
	_, err = same.Get(ctx, "app/a")
	must(t, err)
	must(t, same.Close())
	var e *concord.Error
	_, err = client.Put(ctx, "open/a", nil)
	if !errors.As(err, &e) || !errors.Is(err, rpctypes.ErrPermissionDenied) || e.MayHaveApplied {
		t.Fatalf("a forbidden put gave %v", err)
	}
	if _, err = client.Watch(ctx, concord.AllKeys()); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Fatalf("a forbidden watch gave %v", err)
	}

	// A new password ends the session. The client logs in again, and reports that this fails.
	_, err = admin.UserChangePassword(ctx, "app", "secret")
	must(t, err)
	_, err = client.Put(ctx, "app/b", nil)
	must(t, err)
	callWithExpiredTokens(t, client)
	cfg.Password = "wrong"
	if _, err = concord.Open(ctx, cfg); !errors.Is(err, rpctypes.ErrAuthFailed) || !strings.Contains(err.Error(), "Password") {
		t.Fatalf("a wrong password gave %v", err)
	}

	testcluster.Patiently(t, time.Second, func(limit time.Duration) error {
		cfg.DialTimeout, cfg.TLS = limit, nil
		if _, err := concord.Open(ctx, cfg); !errors.Is(err, concord.ErrUnavailable) || !strings.Contains(err.Error(), "certificate") {
			return fmt.Errorf("an unknown authority gave %w", err)
		}
		return nil
	})
	if _, err := concord.LoadTLS(files.key, "", ""); err == nil {
		t.Fatal("a key was accepted as an authority")
	}
}

// callWithExpiredTokens checks that each kind of call logs in again.
func callWithExpiredTokens(t *testing.T, client *concord.Client) {
	ctx := limited(t)
	lease, err := client.Grant(ctx, testcluster.LongTTL)
	must(t, err)
	revoked, err := client.Grant(ctx, testcluster.LongTTL)
	must(t, err)
	write := []concord.Op{concord.OpPut("app/c", nil)}
	for name, call := range map[string]func() error{
		"get":      func() error { return second(client.Get(ctx, "app/a")) },
		"put":      func() error { return second(client.Put(ctx, "app/c", nil)) },
		"delete":   func() error { return second(client.Delete(ctx, "app/c")) },
		"count":    func() error { return second(client.Count(ctx, concord.Prefix("app/"))) },
		"txn":      func() error { return second(client.Txn(ctx, concord.Txn{Then: write})) },
		"transact": func() error { return client.Transact(ctx, increment("app/counter")) },
		"watch":    func() error { return second(client.Watch(ctx, concord.Prefix("app/"))) },
		"grant":    func() error { return second(client.Grant(ctx, testcluster.LongTTL)) },
		"renew":    func() error { return second(lease.RenewNow(ctx)) },
		"revoke":   func() error { return revoked.Revoke(ctx) },
		"etcd":     func() error { return second(client.Etcd(ctx)) },
		"lock":     func() error { return second(lock.Acquire(ctx, client, "app/lock")) },
		"election": func() error { return second(election.Campaign(ctx, client, "app/election", nil)) },
	} {
		client.ExpireToken()
		if err := call(); err != nil {
			t.Errorf("%s with an expired token: %v", name, err)
		}
	}
}

// enableUsers adds the user app, who may read and write keys with the prefix app/. It returns a client of root.
func enableUsers(t *testing.T, secure *testcluster.Cluster, cfg concord.Config) *clientv3.Client {
	ctx := limited(t)
	settings := clientv3.Config{Endpoints: secure.Endpoints(), TLS: cfg.TLS, Logger: zap.NewNop()}
	etcd, err := clientv3.New(settings)
	must(t, err)
	defer func() { _ = etcd.Close() }()
	for user, role := range map[string]string{"root": "root", "app": "app"} {
		_, err := etcd.RoleAdd(ctx, role)
		must(t, err)
		_, err = etcd.UserAdd(ctx, user, "secret")
		must(t, err)
		_, err = etcd.UserGrantRole(ctx, user, role)
		must(t, err)
	}
	end := clientv3.GetPrefixRangeEnd("app/")
	_, err = etcd.RoleGrantPermission(ctx, "app", "app/", end, clientv3.PermissionType(clientv3.PermReadWrite))
	must(t, err)
	_, err = etcd.AuthEnable(ctx)
	must(t, err)
	settings.Username, settings.Password = "root", "secret"
	admin, err := clientv3.New(settings)
	must(t, err)
	t.Cleanup(func() { _ = admin.Close() })
	return admin
}

type certificateFiles struct{ authority, certificate, key string }

// certificates writes a certificate for 127.0.0.1 that signs itself.
func certificates(t *testing.T) certificateFiles {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	dir := t.TempDir()
	write := func(name, kind string, content []byte) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}), 0o600))
		return path
	}
	return certificateFiles{
		write("ca.pem", "CERTIFICATE", certificate),
		write("client.pem", "CERTIFICATE", certificate),
		write("client.key", "PRIVATE KEY", private),
	}
}
