package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"insideetcd/ch08-client/clientv2"
	"insideetcd/ch08-client/clientv3"
	"insideetcd/final/cmd/etcdctl/console"
	"insideetcd/final/embed/zaplog"
)

// globals holds the flags that every command accepts. Most of them describe how to reach a cluster.
type globals struct {
	endpoints                     []string
	dialTimeout                   time.Duration
	commandTimeout                time.Duration
	keepAliveTime                 time.Duration
	keepAliveTimeout              time.Duration
	writeOut                      string
	hex, debug                    bool
	insecureTransport             bool
	insecureSkipVerify            bool
	insecureDiscovery             bool
	cert, key, cacert             string
	user, password                string
	discoverySRV                  string
	discoverySRVName              string
	token                         string
	maxSendBytes, maxReceiveBytes int

	flags *pflag.FlagSet // records which of the flags were set explicitly
}

func (g *globals) declare(fs *pflag.FlagSet) {
	g.flags = fs
	fs.StringSliceVar(&g.endpoints, "endpoints", []string{"127.0.0.1:2379"}, "client URLs of the members to contact")
	fs.BoolVar(&g.debug, "debug", false, "print the global flags in the form of environment variables")
	fs.StringVarP(&g.writeOut, "write-out", "w", "simple", "print results as simple, table, json, fields or protobuf")
	fs.BoolVar(&g.hex, "hex", false, "print each byte of a key or value as \\xNN")

	fs.DurationVar(&g.dialTimeout, "dial-timeout", 2*time.Second, "time limit for one connection attempt")
	fs.DurationVar(&g.commandTimeout, "command-timeout", 5*time.Second,
		"time limit for a request; a command such as watch applies it only to the first response")
	fs.DurationVar(&g.keepAliveTime, "keepalive-time", 2*time.Second, "ping a server that has been silent this long")
	fs.DurationVar(&g.keepAliveTimeout, "keepalive-timeout", 6*time.Second, "how long to wait for the reply to a ping")

	fs.BoolVar(&g.insecureTransport, "insecure-transport", true,
		"connect without TLS unless an endpoint or a certificate calls for it")
	fs.BoolVar(&g.insecureSkipVerify, "insecure-skip-tls-verify", false,
		"accept any server certificate (for testing only)")
	fs.StringVar(&g.cert, "cert", "", "file containing the client's certificate")
	fs.StringVar(&g.key, "key", "", "file containing the private key for --cert")
	fs.StringVar(&g.cacert, "cacert", "", "file containing the certificate authorities to trust")

	fs.StringVar(&g.user, "user", "", "username[:password]; etcdctl asks for a missing password")
	fs.StringVar(&g.password, "password", "", "password to log in with; all of --user is then taken as the name")
	fs.StringVar(&g.token, "auth-jwt-token", "", "signed token (JWT) to use instead of logging in with --user")

	fs.IntVar(&g.maxSendBytes, "max-request-bytes", 0, "size limit for a request (0 means 2 MiB)")
	fs.IntVar(&g.maxReceiveBytes, "max-recv-bytes", 0, "size limit for a response (0 means no limit)")

	fs.StringVarP(&g.discoverySRV, "discovery-srv", "d", "", "domain whose SRV records list the members")
	fs.StringVar(&g.discoverySRVName, "discovery-srv-name", "", "suffix for the service name in the SRV records")
	fs.BoolVar(&g.insecureDiscovery, "insecure-discovery", true, "also use members from SRV records that lack TLS")
}

const envPrefix = "ETCDCTL_"

// notFlags lists the valid environment variables that begin with envPrefix but do not set a flag.
var notFlags = []string{"ETCDCTL_API", envWatchKey, envWatchRangeEnd}

func envName(flag string) string {
	return envPrefix + strings.ReplaceAll(strings.ToUpper(flag), "-", "_")
}

// fromEnvironment sets global flags from the corresponding variables in environ, ignoring variables
// that are empty. Setting a flag both on the command line and in the environment is an error. An
// unknown variable whose name begins with envPrefix causes only a warning, which leaves out the
// value because it may be a password.
func (g *globals) fromEnvironment(given *pflag.FlagSet, environ []string) error {
	var firstErr error
	var known []string
	g.flags.VisitAll(func(f *pflag.Flag) {
		name := envName(f.Name)
		known = append(known, name)
		value := lookup(environ, name)
		switch {
		case value == "" || firstErr != nil:
		case given.Changed(f.Name):
			printWarning("%spkg/flags: conflicting environment variable %q is shadowed by corresponding command-line "+
				"flag (either unset environment variable or disable flag)\n", console.LogPrefix('C'), name)
			firstErr = alreadyPrinted(exitError)
		default:
			firstErr = setFromVariable(given, f, value)
		}
	})
	if firstErr != nil {
		return firstErr
	}

	for _, kv := range environ {
		name, _, _ := strings.Cut(kv, "=")
		if strings.HasPrefix(name, envPrefix) && !slices.Contains(known, name) && !slices.Contains(notFlags, name) {
			printWarning("%spkg/flags: unrecognized environment variable %s\n", console.LogPrefix('W'), name)
		}
	}
	return nil
}

// setFromVariable sets a flag to the value of its environment variable. Like etcdctl, it continues if
// the value is invalid, and then uses false for a boolean flag and the default for any other. The
// exception is --endpoints, whose default could send a write to the wrong cluster.
func setFromVariable(fs *pflag.FlagSet, f *pflag.Flag, value string) error {
	err := fs.Set(f.Name, value)
	if err == nil {
		return nil
	}
	if f.Name == "endpoints" {
		return fmt.Errorf("environment variable %s: %w", envName(f.Name), err)
	}

	fallback := f.DefValue
	if f.Value.Type() == "bool" {
		fallback = "false"
	}
	printWarning("%senvironment variable %s: %v; using %s\n", console.LogPrefix('W'), envName(f.Name), err, fallback)
	return f.Value.Set(fallback)
}

// print implements --debug. It prints the global flags as environment variables, with passwords and
// tokens masked.
func (g *globals) print(fs *pflag.FlagSet) {
	g.flags.VisitAll(func(f *pflag.Flag) {
		value := fs.Lookup(f.Name).Value.String()
		if name, password, ok := strings.Cut(value, ":"); f.Name == "user" && ok && password != "" {
			value = name + ":***"
		}
		if (f.Name == "password" || f.Name == "auth-jwt-token") && value != "" {
			value = "***"
		}
		fmt.Fprintf(os.Stderr, "%s=%s\n", envName(f.Name), value)
	})
}

// client returns a client for the given endpoints. If none are given, it uses the endpoints that
// the flags select.
func (g *globals) client(endpoints ...string) (*clientv3.Client, error) {
	cfg, err := g.config(endpoints)
	if err != nil {
		return nil, err
	}
	c, err := clientv3.New(cfg)
	if err != nil {
		return nil, fail(exitBadConnection, err)
	}
	return c, nil
}

// config returns the configuration for [globals.client]. It may prompt for a password.
func (g *globals) config(endpoints []string) (clientv3.Config, error) {
	var err error
	if len(endpoints) == 0 {
		endpoints, err = g.endpointList()
		if err != nil {
			return clientv3.Config{}, err
		}
	}

	cfg := clientv3.Config{
		Endpoints:            endpoints,
		DialTimeout:          g.dialTimeout,
		DialKeepAliveTime:    g.keepAliveTime,
		DialKeepAliveTimeout: g.keepAliveTimeout,
		Logger:               jsonLogger(os.Stderr, slog.LevelWarn),
		Token:                g.token,
		MaxCallSendMsgSize:   g.maxSendBytes,
		MaxCallRecvMsgSize:   g.maxReceiveBytes,
		ExplainErrors:        true,
	}
	cfg.TLS, err = g.tls()
	if err != nil {
		return cfg, err
	}
	cfg.Username, cfg.Password, err = g.credentials()
	return cfg, err
}

// endpointList returns the endpoints found in DNS if --discovery-srv is set, and otherwise those
// listed in --endpoints.
func (g *globals) endpointList() ([]string, error) {
	if g.discoverySRV != "" {
		found, err := clientv2.NewSRVDiscover().Discover(g.discoverySRV, g.discoverySRVName)
		if err != nil {
			return nil, fmt.Errorf("dns lookup errors: %w", err)
		}
		if !g.insecureDiscovery {
			found = slices.DeleteFunc(found, func(endpoint string) bool { return strings.HasPrefix(endpoint, "http:") })
		}
		return found, nil
	}

	endpoints := make([]string, len(g.endpoints))
	for i, e := range g.endpoints {
		endpoints[i] = strings.TrimSpace(e) // the user may have put a space after the comma
	}
	return endpoints, nil
}

// tls returns the TLS configuration that the flags describe, or nil if no flag asks for TLS. Even with
// a nil configuration, the client still uses TLS for https endpoints.
func (g *globals) tls() (*tls.Config, error) {
	for _, f := range []struct{ name, value string }{{"cacert", g.cacert}, {"cert", g.cert}, {"key", g.key}} {
		if g.flags.Changed(f.name) && f.value == "" {
			return nil, badArgs("empty string is passed to --%s option", f.name)
		}
	}
	if (g.cert == "") != (g.key == "") {
		return nil, badArgs("KeyFile and CertFile must both be present[key: %v, cert: %v]", g.key, g.cert)
	}
	if g.cert == "" && g.cacert == "" && g.insecureTransport && !g.insecureSkipVerify {
		return nil, nil
	}

	cfg := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: g.insecureSkipVerify}
	if g.cert != "" {
		pair, err := tls.LoadX509KeyPair(g.cert, g.key)
		if err != nil {
			return nil, fail(exitBadArgs, err)
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	if g.cacert != "" {
		pem, err := os.ReadFile(g.cacert)
		if err != nil {
			return nil, fail(exitBadArgs, err)
		}
		cfg.RootCAs = x509.NewCertPool()
		if !cfg.RootCAs.AppendCertsFromPEM(pem) {
			return nil, badArgs("%s does not contain a certificate in PEM format", g.cacert)
		}
	}
	return cfg, nil
}

// credentials returns the user name and password to log in with, or empty strings if --user is not
// set. It prompts for the password if the flags do not include one.
func (g *globals) credentials() (user, password string, err error) {
	if g.user == "" {
		return "", "", nil
	}
	if g.password != "" {
		return g.user, g.password, nil
	}

	user, password, ok := strings.Cut(g.user, ":")
	if !ok {
		password, err = console.AskHidden("Password: ")
		if err != nil {
			return "", "", fail(exitIO, fmt.Errorf("reading the password: %w", err))
		}
		g.user = user + ":" + password // a command that opens several clients must not ask again
	}
	return user, password, nil
}

// context returns a context that expires after --command-timeout, or never if the timeout is 0.
func (g *globals) context() (context.Context, context.CancelFunc) {
	if g.commandTimeout == 0 {
		return context.WithCancel(context.Background())
	}
	return context.WithTimeout(context.Background(), g.commandTimeout)
}

// jsonLogger returns a logger that writes one JSON object per line, as etcdctl 3.4 does. It drops
// messages below minLevel.
func jsonLogger(w io.Writer, minLevel slog.Level) *slog.Logger {
	return slog.New(zaplog.NewHandler(w, minLevel, time.UTC))
}
