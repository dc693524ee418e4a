package etcdserverpb

import "fmt"

// Text formats an alarm the way that etcd 3.4 does in a status response, and that etcdctl prints
// it. This is protobuf's text format, with zero fields omitted and a space after each field. The
// generated String method is no substitute, because it deliberately varies its spacing.
func (a *AlarmMember) Text() (text string) {
	if a.MemberID != 0 {
		text = fmt.Sprintf("memberID:%d ", a.MemberID)
	}
	if a.Alarm != AlarmType_NONE {
		text += fmt.Sprintf("alarm:%s ", a.Alarm)
	}
	return text
}
