// Package v2client is lab 8.3: endpoints, redirects and watchers of the v2 client.
// README.md has the tasks.
package v2client
