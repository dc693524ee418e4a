package companion

import (
	"net/http"
	"sync"

	"insideetcd/final/course/upstream"
)

// etcdNames holds the index of the names in the book's etcd.
type etcdNames struct {
	sync.Mutex
	index *upstream.Index // nil until a reader first clicks a name
}

// serveIndexing builds the index, unless it already exists or etcd's source is missing.
func (c *companion) serveIndexing(w http.ResponseWriter, _ *http.Request) {
	c.etcdNames.Lock()
	defer c.etcdNames.Unlock()
	files := c.etcd.current().files
	if c.etcdNames.index != nil || files == nil {
		return
	}

	reportProgress(w, func(progress func(float64)) (err error) {
		c.etcdNames.index, err = upstream.NewIndex(files, progress)
		return err
	})
}

// lookUpName serves the part of a page that describes one name, for static/etcd-names.js. It never builds the index.
func (c *companion) lookUpName(p *page) {
	c.etcdNames.Lock()
	defer c.etcdNames.Unlock()
	if c.etcdNames.index == nil {
		p.notFound()
		return
	}

	p.Content = c.etcdNames.index.Lookup(p.r.FormValue("at"))
	p.render(http.StatusOK, "name")
}
