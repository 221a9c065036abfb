#!/usr/bin/env bash
# One would expect: kstatus, by which Helm 4 and Flux wait, falls back on `Ready` only for resources that lack
# `Reconciling` and `Stalled`, as its README says.
# What happens: it reads `Ready` whenever neither of the two is true. A resource that is at rest on purpose, such as a
# hibernating database with Reconciling=False and Ready=False, stays InProgress for ever. So does Ready=Unknown.
# What to do: leave `Ready` out in that state.
# Source: sigs.k8s.io/cli-utils v0.37.2, pkg/kstatus/README.md, "The Ready Condition".
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"

cat > main.go << 'END'
package main

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cli-utils/pkg/kstatus/status"
)

func main() {
	for _, ready := range []string{"False", "Unknown", "absent"} {
		conditions := []any{map[string]any{"type": "Reconciling", "status": "False"}}
		if ready != "absent" {
			conditions = append(conditions, map[string]any{"type": "Ready", "status": ready})
		}
		result, err := status.Compute(&unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "example.org/v1",
			"kind":       "Database",
			"status":     map[string]any{"conditions": conditions},
		}})
		if err != nil {
			panic(err)
		}
		fmt.Printf("%s=%s ", ready, result.Status)
	}
}
END
go mod init finding 2> /dev/null
go get sigs.k8s.io/cli-utils/pkg/kstatus/status@v0.37.2 k8s.io/apimachinery@v0.35.4 2> /dev/null
seen=$(go run -mod=mod '-gcflags=all=-dwarf=false -l' .)
echo "cli-utils v0.37.2, by the status of Ready: $seen"
[ "$seen" = "False=InProgress Unknown=InProgress absent=Current " ]
