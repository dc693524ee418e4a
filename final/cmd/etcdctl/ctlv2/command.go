package ctlv2

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"text/tabwriter"
)

// A command is either a single command, which has a run function, or a group of subcommands.
type command struct {
	name     string
	args     string // the arguments, as shown in the usage line
	short    string // a one-line description
	flags    *flag.FlagSet
	run      func(args []string) error
	commands []*command

	// keepsSeparator is set if run needs to see a "--" that follows an argument.
	keepsSeparator bool

	// before is an optional function that is called once a group's flags have been parsed. The function returns
	// true if it has handled the whole command line, for example by printing the version for --version.
	before func() (done bool)
}

// execute runs c with the words that follow its name on the command line. The path is the command
// line up to and including that name, such as "etcdctl member", and is used in help pages.
func (c *command) execute(path string, words []string) error {
	if c.run != nil {
		return c.parseAndRun(path, words)
	}

	if err := c.flags.Parse(words); err != nil {
		return c.usageError(path, "Incorrect Usage. ", err)
	}
	words = c.flags.Args()
	switch {
	case c.before != nil && c.before():
		return nil
	case len(words) == 0:
		return c.printHelp(path)
	case words[0] == "help" || words[0] == "h":
		return c.helpOn(path, words[1:])
	}

	sub, err := c.find(words[0])
	if err != nil {
		return err
	}
	return sub.execute(path+" "+sub.name, words[1:])
}

func (c *command) parseAndRun(path string, words []string) error {
	if err := c.flags.Parse(c.flagsFirst(words)); err != nil {
		return c.usageError(path, "Incorrect Usage: ", err)
	}
	return c.run(c.flags.Args())
}

func (c *command) find(name string) (*command, error) {
	i := slices.IndexFunc(c.commands, func(sub *command) bool { return sub.name == name })
	if i < 0 {
		return nil, failWithText(exitNoCommand, "No help topic for '%s'", name)
	}
	return c.commands[i], nil
}

// usageError handles an error from parsing flags. It prints err and the help page, and returns err. If
// err is [flag.ErrHelp], the user asked for help, so usageError prints only the page and returns nil.
func (c *command) usageError(path, introduction string, err error) error {
	if errors.Is(err, flag.ErrHelp) {
		return c.printHelp(path)
	}
	fmt.Printf("%s%v\n\n", introduction, err)
	_ = c.printHelp(path)
	return err
}

func (c *command) helpOn(path string, topic []string) error {
	if len(topic) == 0 {
		return c.printHelp(path)
	}
	sub, err := c.find(topic[0])
	if err != nil {
		return err
	}
	return sub.printHelp(path + " " + sub.name)
}

func (c *command) printHelp(path string) error {
	w := tabwriter.NewWriter(os.Stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintf(w, "NAME:\n   %s - %s\n\nUSAGE:\n   %s [options] %s\n", path, c.short, path, c.args)
	if len(c.commands) > 0 {
		fmt.Fprint(w, "\nCOMMANDS:\n")
		for _, sub := range c.commands {
			fmt.Fprintf(w, "   %s\t%s\n", sub.name, sub.short)
		}
	}
	fmt.Fprint(w, "\nOPTIONS:\n  -h\tprint this help\n")
	c.flags.SetOutput(w)
	c.flags.PrintDefaults()
	return w.Flush()
}

// group returns a command that only contains subcommands.
func group(name, short string, commands ...*command) *command {
	return &command{name: name, args: "COMMAND [arguments]", short: short, flags: newFlags(), commands: commands}
}
