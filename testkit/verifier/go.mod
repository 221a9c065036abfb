module validator-swarm/verifier

go 1.27.0

require github.com/cloudflare/circl v1.7.0

require (
	golang.org/x/crypto v0.54.0 // indirect
	golang.org/x/sys v0.47.0 // indirect
)
