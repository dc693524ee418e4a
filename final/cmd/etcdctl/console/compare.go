package console

import (
	"fmt"
	"strconv"
	"strings"

	"insideetcd/ch08-client/clientv3"
)

var compareTargets = map[string]func(string) clientv3.Cmp{
	"ver": clientv3.Version, "version": clientv3.Version,
	"c": clientv3.CreateRevision, "create": clientv3.CreateRevision,
	"m": clientv3.ModRevision, "mod": clientv3.ModRevision,
	"val": clientv3.Value, "value": clientv3.Value,
	"lease": clientv3.LeaseValue,
}

// ParseCompare parses a condition of the form TARGET("KEY") OP "VALUE". Only a note that begins with #
// may follow it.
func ParseCompare(line string) (clientv3.Cmp, error) {
	var none clientv3.Cmp
	target, rest, ok := strings.Cut(line, "(")
	if !ok {
		return none, fmt.Errorf("malformed comparison: %s", line)
	}
	var key, op, value string
	input := strings.NewReader(rest)
	if n, err := fmt.Fscanf(input, "%q) %s %q", &key, &op, &value); n != 3 || err != nil {
		return none, fmt.Errorf("malformed comparison: %s; got %s(%q) %s %q", line, target, key, op, value)
	}
	if surplus := strings.TrimSpace(rest[len(rest)-input.Len():]); surplus != "" && surplus[0] != '#' {
		return none, fmt.Errorf(`malformed comparison: %s (unexpected %s; `+
			`give each condition its own line, and write a quote within a value as \")`, line, surplus)
	}

	newCmp, ok := compareTargets[target]
	if !ok {
		return none, fmt.Errorf("malformed comparison: %s (unknown target %s)", line, target)
	}
	if op != "=" && op != "!=" && op != "<" && op != ">" {
		return none, fmt.Errorf("malformed comparison: %s (unknown operator %s)", line, op)
	}
	operand, err := compareOperand(target, value)
	if err != nil {
		return none, fmt.Errorf("invalid txn compare request: %s", line)
	}
	return clientv3.Compare(newCmp(key), op, operand), nil
}

// compareOperand parses the right-hand side of a transaction's condition. The syntax depends on
// the target of the comparison. A key's value is taken literally, a lease ID is parsed as hexadecimal
// (as it is everywhere in etcdctl), and a revision or version is parsed as decimal.
func compareOperand(target, value string) (any, error) {
	switch target {
	case "val", "value":
		return value, nil
	case "lease":
		return strconv.ParseInt(value, 16, 64)
	}
	return strconv.ParseInt(value, 10, 64)
}
