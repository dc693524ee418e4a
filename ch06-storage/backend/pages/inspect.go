package pages

// InspectMeta returns the transaction ID and the root page number that are stored in a meta page,
// which is page 0 or 1 of the file.
func InspectMeta(page []byte) (tx, root int, err error) {
	m, err := parseMeta(page[pageHeaderSize:])
	return int(m.Tx), int(m.Root), err
}

// InspectPage parses the branch or leaf page at the start of b, which must be intact. It returns the
// page's keys and the numbers of the pages that it points to. Those are the children of a branch, or
// the roots of the buckets in a leaf.
func InspectPage(b []byte) (keys [][]byte, below []int) {
	p := parsePage(b)
	for i := range p.count {
		e := parseElement(p.kind, i, b[pageHeaderSize+i*elementSize:])
		keys = append(keys, b[e.at:][:e.keySize])
		if e.isBucket {
			e.child = number.Uint64(b[e.at+e.keySize:])
		}
		if e.child != 0 {
			below = append(below, int(e.child))
		}
	}
	return keys, below
}
