module seats

go 1.27.0

require (
	example.invalid/owner/sierradb.git/clients/go v0.0.0
	github.com/mattn/go-sqlite3 v1.14.55
	github.com/redis/go-redis/v9 v9.24.0
)

require (
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	go.uber.org/atomic v1.12.0 // indirect
	golang.org/x/sys v0.50.0 // indirect
)

replace example.invalid/owner/sierradb.git/clients/go => ../../
