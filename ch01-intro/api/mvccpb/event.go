package mvccpb

// IsCreate reports whether the event is a put that created the key.
func (x *Event) IsCreate() bool {
	return x.Type == Event_PUT && x.Kv.CreateRevision == x.Kv.ModRevision
}

// IsModify reports whether the event is a put that updated an existing key.
func (x *Event) IsModify() bool {
	return x.Type == Event_PUT && !x.IsCreate()
}
