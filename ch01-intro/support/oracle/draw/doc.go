// Package draw generates random requests. It consults the current state of a model so that the
// requests are interesting: revisions are close to the current one, compares often hold, and leases
// and users usually exist. It uses only a few keys, users and roles, so that requests often
// interact. The same random numbers and the same model always produce the same request.
//
//	random := rand.New(rand.NewPCG(seed, 0))
//	store := model.New()
//	for range 150 {
//		request := draw.Request(random, store, draw.Options{Accounts: true})
//		response, err := store.Do(request) // the tested store should give the same response
//	}
//
// [V2] does the same for the v2 API.
package draw
