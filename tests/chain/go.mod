module conductor.test/chain

go 1.27

require (
	github.com/decred/dcrd/dcrec/secp256k1/v4 v4.4.1
	golang.org/x/crypto v0.62.0
)

require golang.org/x/sys v0.51.0 // indirect
