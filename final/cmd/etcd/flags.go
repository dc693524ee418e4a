package main

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"insideetcd/ch01-intro/version"
	"insideetcd/final/embed"
)

// options holds the settings from the command line, the environment or a configuration file.
type options struct {
	cfg         *embed.Config
	log         logOptions
	configFile  string
	showVersion bool

	warnings []string // held back until the logger exists
}

func newOptions() *options {
	return &options{
		cfg: embed.NewConfig(),
		log: logOptions{level: "info", logger: "slog", outputs: []string{"default"}},
	}
}

// newFlagSet returns the server's flags together with this command's own, all bound to o.
func newFlagSet(o *options) *pflag.FlagSet {
	fs := o.cfg.FlagSet()
	fs.Usage = func() {} // the run function prints either the usage or a one-line error, never both
	fs.StringVar(&o.log.level, "log-level", o.log.level,
		"lowest severity to log: fatal, panic, error, warn, info or debug")
	fs.StringSliceVar(&o.log.outputs, "log-outputs", o.log.outputs, "default (stderr), stdout, stderr, or files")
	fs.StringVar(&o.log.logger, "logger", o.log.logger, "zap for JSON lines like etcd's, or slog or capnslog for text")
	fs.StringVar(&o.log.format, "log-format", o.log.format, "json, or console for text (default depends on --logger)")
	fs.BoolVar(&o.log.debug, "debug", false, "old form of --log-level debug")
	fs.BoolVar(&o.showVersion, "version", false, "show version information instead of starting")
	fs.StringVar(&o.configFile, "config-file", "",
		"read all settings from this YAML file, ignoring other flags and the environment")
	fs.Lookup("debug").Hidden = true
	return fs
}

// errUsage marks errors in the syntax of the command line, which cause exit status 2.
var errUsage = errors.New("wrong flag")

// parse reads the settings from the command line and the environment. If either names a configuration
// file, the settings come from that file alone. Even after an error, the options hold the warnings so far.
func parse(args, environ []string) (*options, error) {
	o := newOptions()

	// Check for these subcommands first, because otherwise the error would complain about unknown flags.
	if len(args) > 0 && (args[0] == "gateway" || args[0] == "grpc-proxy") {
		return o, fmt.Errorf("'etcd %s' is not implemented: run the one from etcd in front of this server, "+
			"or point clients directly at the members", args[0])
	}

	fs := newFlagSet(o)
	if err := parseArguments(fs, doubleDashes(fs, args)); err != nil || o.showVersion {
		return o, err
	}
	if fs.NArg() > 0 {
		return o, fmt.Errorf("'%s' is not a valid flag", fs.Arg(0))
	}

	names, values := variables(environ)
	file := o.configFile
	if file == "" {
		file = values[envName("config-file")]
	}
	if file != "" {
		return parseFile(file, otherSettings(fs, names))
	}

	if err := setFromEnvironment(fs, environ, o.warn); err != nil {
		return o, err
	}
	if err := embed.RefuseUnsupported(fs, o.warn); err != nil {
		return o, err
	}
	if fs.Changed("listen-client-urls") && !fs.Changed("advertise-client-urls") {
		return o, errors.New("--advertise-client-urls is required when --listen-client-urls is set explicitly")
	}
	return o, o.cfg.Validate()
}

// parseFile returns the default options, overridden by the configuration file at path. It warns
// about the ignored settings, which were given in other ways.
func parseFile(path string, ignored []string) (*options, error) {
	o := newOptions()
	fs := newFlagSet(o)
	o.configFile = path
	if len(ignored) > 0 {
		o.warn("these settings are ignored because of the configuration file: " + strings.Join(ignored, ", "))
	}
	if err := embed.SetFromFile(fs, path, o.warn); err != nil {
		return o, err
	}
	return o, o.cfg.Validate()
}

// otherSettings returns the flags that are set in fs, and then the variables, except for those that name
// the configuration file.
func otherSettings(fs *pflag.FlagSet, variables []string) (names []string) {
	fs.Visit(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	return slices.DeleteFunc(append(names, variables...), func(name string) bool {
		return name == "--config-file" || name == envName("config-file")
	})
}

func (o *options) warn(line string) { o.warnings = append(o.warnings, line) }

// parseArguments parses the command line. If there are unknown flags, the error lists all of them, not
// just the first.
func parseArguments(fs *pflag.FlagSet, args []string) error {
	err := fs.Parse(args)
	var unknown *pflag.NotExistError
	switch {
	case err == nil, errors.Is(err, pflag.ErrHelp):
		return err
	case errors.As(err, &unknown):
		return fmt.Errorf("%w: unknown flag: %s", errUsage, strings.Join(unknownFlags(fs, args), ", "))
	}
	return fmt.Errorf("%w: %w", errUsage, err)
}

func unknownFlags(fs *pflag.FlagSet, args []string) (unknown []string) {
	for _, arg := range args {
		if arg == "--" {
			break
		}
		name, _, _ := strings.Cut(arg, "=")
		if bare, isFlag := strings.CutPrefix(name, "--"); isFlag && fs.Lookup(bare) == nil {
			unknown = append(unknown, name)
		}
	}
	return unknown
}

// doubleDashes rewrites flags such as -data-dir, which older scripts use, as --data-dir. Otherwise pflag
// would read them as a series of one-letter flags. The value of a flag is left alone, even if it begins
// with a dash.
func doubleDashes(fs *pflag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, isFlag := strings.CutPrefix(args[i], "-")
		if !isFlag || name == "" {
			continue
		}
		name = strings.TrimPrefix(name, "-")
		if name == "h" {
			name = "help"
		}
		args[i] = "--" + name

		if f := fs.Lookup(name); f != nil && f.NoOptDefVal == "" {
			i++ // the next argument is this flag's value
		}
	}
	return args
}

const envPrefix = "ETCD_"

// archVariable is the environment variable that lets etcd run on unsupported platforms. This server
// does not need the variable, and ignores it.
const archVariable = "ETCD_UNSUPPORTED_ARCH"

// envName returns the environment variable for a flag, such as ETCD_DATA_DIR for data-dir.
func envName(flag string) string {
	return envPrefix + strings.ReplaceAll(strings.ToUpper(flag), "-", "_")
}

// flagOf returns the flag that an environment variable sets, or nil if there is none.
func flagOf(fs *pflag.FlagSet, variable string) *pflag.Flag {
	name := strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(variable, envPrefix)), "_", "-")
	if f := fs.Lookup(name); f != nil && f.Name != "version" && variable == envName(name) {
		return f
	}
	return nil
}

// variables returns the sorted names and the values of all non-empty ETCD_ variables in environ.
func variables(environ []string) (names []string, values map[string]string) {
	values = map[string]string{}
	for _, kv := range environ {
		if name, value, ok := strings.Cut(kv, "="); ok && value != "" && strings.HasPrefix(name, envPrefix) {
			names = append(names, name)
			values[name] = value
		}
	}
	slices.Sort(names)
	return slices.Compact(names), values
}

// setFromEnvironment sets flags from the non-empty ETCD_ variables in environ. It is an error to set a flag
// both in the environment and on the command line, because it is unclear which value the operator wants.
// The warning about an unknown variable gives only its name, since its value may be secret.
func setFromEnvironment(fs *pflag.FlagSet, environ []string, warn func(string)) error {
	var wrong, unknown []string
	given := map[*pflag.Flag]bool{}
	fs.Visit(func(f *pflag.Flag) { given[f] = true })

	names, values := variables(environ)
	for _, name := range names {
		if name == archVariable {
			continue
		}
		f := flagOf(fs, name)
		if f == nil {
			unknown = append(unknown, name)
		} else if given[f] {
			wrong = append(wrong, fmt.Sprintf("conflicting environment variable %q is shadowed by corresponding command-line flag (either unset environment variable or disable flag)", name))
		} else if err := fs.Set(f.Name, values[name]); err != nil {
			wrong = append(wrong, fmt.Sprintf("environment variable %s: %v", name, err))
		}
	}

	for _, name := range unknown {
		warn("unrecognized environment variable " + name)
	}
	if len(wrong) > 0 {
		return errors.New(strings.Join(wrong, "; "))
	}
	return nil
}

// printVersion prints the same four lines as etcd, because tools parse them. It then adds a line with this
// project's own version. That line avoids the word "version", which scripts pass to grep.
func printVersion(w io.Writer) {
	fmt.Fprintf(w, "etcd Version: %s\n", version.Compatible)
	fmt.Fprintf(w, "Git SHA: %s\n", gitSHA())
	fmt.Fprintf(w, "Go Version: %s\n", runtime.Version())
	fmt.Fprintf(w, "Go OS/Arch: %s/%s\n", runtime.GOOS, runtime.GOARCH)
	fmt.Fprintf(w, "Implementation: Inside etcd %s\n", version.Own)
}

// archivedCommit identifies the commit when the program is built from a source archive, which has no .git
// directory. "git archive" replaces the constant's value with the commit hash (see .gitattributes).
const archivedCommit = "$Format:%H$"

// gitSHA returns the commit that this program was built from. "go build" records it, but "go run" does not.
func gitSHA() string {
	commit := archivedCommit
	if info, ok := debug.ReadBuildInfo(); ok && commit[0] == '$' {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				commit = s.Value
			}
		}
	}

	if commit[0] == '$' {
		return "Not provided"
	}
	return fmt.Sprintf("%.9s", commit)
}

// printUsage prints every supported flag.
func printUsage(w io.Writer) {
	fmt.Fprintf(w, `Usage:

  etcd [flags]      run a server
  etcd --version    show version information
  etcd --help       show this help

Every flag can also be set with an environment variable (%s for --data-dir), or in a file
(--config-file). Older flag names that begin with experimental- still work.

Flags:

%s`, envName("data-dir"), newFlagSet(newOptions()).FlagUsages())
}
