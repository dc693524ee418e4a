package interop

import "strings"

// different lists the names in the official client that this project's client lacks, or declares with a
// different type. The name of a type also covers its fields and methods.
//
// Some packages are missing as a whole: kubernetes and experimental/recipes can be compiled from
// etcd's source with our client, as TestV3 does; clientv3util is Compare(Version(key), ">",
// 0) and its opposite; snapshot is the command "etcdctl snapshot save"; yaml would need a parser;
// credentials and mock are internal.
var different = []struct{ reason, names string }{
	{"this project logs to log/slog, not to zap", `
		Client.GetLogger Client.WithLogger ClientLogLevel Config.LogConfig Config.Logger NewCtxClient Option
		SetLogger WithZapLogger /concurrency.SessionOption`},
	{"etcd 3.4 does not have these calls", `
		Client.Downgrade DowngradeAction DowngradeCancel DowngradeEnable DowngradeResponse DowngradeValidate
		Maintenance.Downgrade Client.GetStream GetStreamChan GetStreamToGetResponse KV.GetStream RangeStreamResponse`},
	{"programs read configuration files in their own way: Config itself can be read from JSON", `
		AuthConfig ConfigSpec NewClientConfig SecureConfig`},
	{"the account is not readable: code that gets a client must not get the password", `
		Client.Password Client.Token Client.Username`},
	{"it is a method of Client alone", `
		Auth.Authenticate`},
	{"every call returns translated errors", `
		ContextError`},
	{"an Op returns its range, for every option", `
		IsOptsWithFromKey IsOptsWithPrefix Op.IsOptsWithFromKey Op.IsOptsWithPrefix`},
	{"the client does not log how long a watch waits for its reader", `
		WithWatchBufLog`},
	{"no other function takes or returns them", `
		AutoWatchID CompareCreated CompareModified CompareResult CompareTarget CompareValue CompareVersion
		InvalidWatchID LeaseResponseChSize NewOp Op.IsSortOptionValid OpCompact`},
	{"options and conditions do not expose protobuf messages", `
		Cmp.Clone Cmp.GetCompare CompactOp CompactOption FromCompare LeaseOp LeaseOption`},
	{"they serve etcd's proxy; here gRPC's stubs are in package stub", `
		NewAuthFromAuthClient NewClusterFromClusterClient NewKVFromKVClient NewLeaseFromLeaseClient
		NewMaintenanceFromMaintenanceClient NewWatchFromWatchClient RetryAuthClient RetryClusterClient
		RetryKVClient RetryLeaseClient RetryMaintenanceClient`},
}

// knownDifferences returns the names in different as a map whose values are false. The test sets a value
// to true when it finds that difference.
func knownDifferences() map[string]bool {
	met := map[string]bool{}
	for _, d := range different {
		for _, name := range strings.Fields(d.names) {
			met[name] = false
		}
	}
	return met
}
