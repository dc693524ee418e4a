package interop

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A difference is a group of names, separated by white space, and the reason why they differ from etcd's.
type difference struct{ reason, names string }

// different lists the names in the official client that this project's client lacks, or declares with a
// different type. The name of a type also covers its fields and methods.
//
// Some packages are missing as a whole: kubernetes and experimental/recipes can be compiled from
// etcd's source with our client, as TestV3 does; clientv3util is Compare(Version(key), ">",
// 0) and its opposite; snapshot is the command "etcdctl snapshot save"; yaml would need a parser;
// credentials and mock are internal.
var different = []difference{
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

// missing lists, for each of the other packages that programs import, the names in etcd 3.3 or 3.7 that this
// project lacks.
var missing = map[string][]difference{
	"rpctypes": {
		{"it is the key of a context value that only etcd's proxy uses", `
			TokenFieldNameGRPCKey`},
	},
	"raft": {
		{"this project logs to log/slog, and has no global logger", `
			DefaultLogger Logger.Debug Logger.Error Logger.Fatal Logger.Fatalf Logger.Info Logger.Panic
			Logger.Warning ResetDefaultLogger SetLogger`},
		{"they have moved to package tracker or to the embedded BasicStatus, as in 3.7", `
			Progress ProgressStateProbe ProgressStateReplicate ProgressStateSnapshot ProgressStateType
			Status.Applied Status.HardState Status.ID Status.LeadTransferee Status.SoftState`},
		{"only one Ready is written at a time, and EarlyReady has what need not wait for it", `
			Config.AsyncStorageWrites IsLocalMsgTarget LocalAppendThread LocalApplyThread`},
		{"they record traces for etcd's TLA+ model", `
			Config.TraceLogger StateTraceDeployed TraceLogger TracingEvent`},
		{"etcd's server does not use them; Status returns the progress of all members", `
			Node.ForgetLeader ProgressType ProgressTypeLearner ProgressTypePeer RawNode.ForgetLeader
			RawNode.WithProgress`},
		{"DescribeEntry has one fixed format", `
			DescribeConfChange EntryFormatter`},
	},
	"wal": {
		{"each log has its own Config.SegmentBytes, instead of a global variable", `
			SegmentSizeBytes`},
		{"Scan reads a log record by record, and ValidSnapshotEntries lists its snapshots", `
			Decoder MustUnmarshalEntry MustUnmarshalState NewDecoder NewDecoderAdvanced WAL.LatestSnapshotEntry`},
		{"it is the same as Close followed by Open", `
			WAL.Reopen`},
		{"they serve downgrades, which etcd 3.4 does not have", `
			MinimalEtcdVersion ReadWALVersion Version VisitFileDescriptor Visitor`},
	},
	"snap": {
		{"the transport comes in an earlier chapter, so it declares this type itself, as rafthttp.SnapshotMessage", `
			Message NewMessage`},
	},
	"embed": {
		{"they have the names of 3.7, such as ListenClientUrls for LCUrls", `
			Config.ACUrls Config.APUrls Config.CorsInfo Config.ExperimentalCorruptCheckTime Config.LCUrls
			Config.LPUrls Config.SnapCount`},
		{"the program decides where and how to log, by setting Config.Logger", `
			Config.Debug Config.EnableLogRotation Config.GetLogger Config.LogFormat Config.LogOutput
			Config.LogOutputs Config.LogPkgLevels Config.LogRotationConfigJSON Config.SetupGlobalLoggers
			Config.SetupLogging Config.ZapLoggerBuilder DefaultLogOutput DefaultLogRotationConfig
			DefaultLoggingFormat ErrLogRotationInvalidLogOutput Etcd.GetLogger JournalLogOutput
			NewZapLoggerBuilder StdErrLogOutput StdOutLogOutput`},
		{"there is no discovery, so the members are always listed in InitialCluster", `
			Config.DNSCluster Config.DNSClusterServiceName Config.DiscoveryCfg Config.Dproxy Config.Durl
			Config.GetDNSClusterNames DefaultDiscoveryDialTimeout DefaultDiscoveryInsecureTransport
			DefaultDiscoveryKeepAliveTime DefaultDiscoveryKeepAliveTimeOut DefaultDiscoveryRequestTimeOut
			ErrConflictBootstrapFlags`},
		{"etcd 3.4 does not have these settings", `
			Config.DistributedTracingAddress Config.DistributedTracingSamplingRatePerMillion
			Config.DistributedTracingServiceInstanceID Config.DistributedTracingServiceName
			Config.DowngradeCheckTime Config.EnableDistributedTracing Config.InferLocalAddr Config.MaxLearners
			Config.MemoryMlock Config.ServerFeatureGate Config.SocketOpts Config.V2Deprecation
			Config.V2DeprecationEffective DefaultDistributedTracingAddress DefaultDistributedTracingServiceName
			DefaultDowngradeCheckTime ServerFeatureGateFlagName`},
		{"3.7 no longer emulates the v2 API on the v3 store either", `
			Config.ExperimentalEnableV2V3`},
		{"a program cannot add handlers, services or gRPC options to the client port", `
			Config.GRPCAdditionalServerOptions Config.ServiceRegister Config.UserHandlers WrapCORS`},
		{"StartEtcd, ConfigFromFile and Config.FlagSet do this work themselves", `
			Config.AddFlags Config.ClientSelfCert Config.ElectionTicks Config.FlagsExplicitlySet Config.IsNewCluster
			Config.ListenMetricsUrlsJSON Config.PeerSelfCert Config.PeerURLsMapAndToken
			Config.UpdateDefaultClusterFromName`},
		{"the errors of Validate name a flag, and are not meant to be compared", `
			ErrMissingClientTLSInfoForMetricsURL ErrUnsetAdvertiseClientURLsFlag`},
		{"NewConfig returns every default, and the modes are the strings periodic and revision", `
			CompactorModePeriodic CompactorModeRevision DefaultAutoCompactionMode DefaultAutoCompactionRetention
			DefaultEnableV2 DefaultMaxRequestBytes DefaultMaxTxnOps DefaultSelfSignedCertValidity
			DefaultStrictReconfigCheck DefaultTLSMinVersion DefaultWarningApplyDuration
			DefaultWarningUnaryRequestDuration`},
	},
}

// requireListed checks that the list has every name that was found to differ, and no others.
func requireListed(t *testing.T, list []difference, found []string) {
	var listed []string
	for _, d := range list {
		listed = append(listed, strings.Fields(d.names)...)
	}

	used := map[string]bool{}
	for _, name := range found {
		enclosingType, _, _ := strings.Cut(name, ".")
		used[name], used[enclosingType] = true, true
		if !slices.Contains(listed, name) && !slices.Contains(listed, enclosingType) {
			t.Errorf("%s is missing or different; follow etcd, or list it in different_test.go", name)
		}
	}
	for _, name := range listed {
		require.True(t, used[name], "%s is no longer different", name)
	}
}
