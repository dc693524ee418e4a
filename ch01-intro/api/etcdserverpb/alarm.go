package etcdserverpb

import "fmt"

// Text formats an alarm as it appears in a status response of etcd 3.4 and in the output of etcdctl.
// This is protobuf's text format, with zero fields omitted and a space after each field. The
// generated String method cannot be used instead, because it deliberately varies its spacing.
func (a *AlarmMember) Text() (text string) {
	if a.MemberID != 0 {
		text = fmt.Sprintf("memberID:%d ", a.MemberID)
	}
	if a.Alarm != AlarmType_NONE {
		text += fmt.Sprintf("alarm:%s ", a.Alarm)
	}
	return text
}
