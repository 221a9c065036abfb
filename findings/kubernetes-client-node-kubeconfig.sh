#!/usr/bin/env bash
# One would expect: @kubernetes/client-node reads a kubeconfig as kubectl does.
# What happens: it sends no token for `tokenFile`, so the user is anonymous. Of `as`, `as-groups` and `as-uid` it sends
# only the first. And it refuses a list of files in which two define the same name, where kubectl takes the first.
# A credential plugin gets no KUBERNETES_EXEC_INFO, and the error quotes what it printed, which may be a token. The
# agent that `applyToHTTPSOptions` returns keeps the first client certificate, even after its file has been renewed.
# What to do: read the file by kubectl's rules, and compare the result with `kubectl auth whoami`.
# Source: kubernetes.io, "kubeconfig (v1)", AuthInfo; "Organizing Cluster Access Using kubeconfig Files", on merging.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init -y > /dev/null
npm install --silent --no-audit --no-fund @kubernetes/client-node@2.0.1

echo -n secret > token
cat > config << END
current-context: a
contexts: [{ name: a, context: { cluster: a, user: a } }]
clusters: [{ name: a, cluster: { server: "https://127.0.0.1:6443" } }]
users: [{ name: a, user: { tokenFile: $folder/token, as: ann, as-groups: [auditors], as-uid: "7" } }]
END
cp config second

cat > read.mjs << 'END'
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { KubeConfig } from "@kubernetes/client-node";
const config = new KubeConfig();
config.loadFromFile("config");
const options = {};
await config.applyToHTTPSOptions(options);
console.log("headers:", options.headers);
assert.deepEqual(options.headers, { "Impersonate-User": "ann" });
process.env.KUBECONFIG = "config:second";
assert.throws(() => new KubeConfig().loadFromDefault(), /Duplicate/);
console.log("two files with the same names are refused");

function configOf(user) {
  const config = new KubeConfig();
  config.loadFromClusterAndUser({ name: "a", server: "https://127.0.0.1:6443" }, { name: "a", ...user });
  return config;
}
const printing = (text) => configOf({ exec: { command: "sh", args: ["-c", `echo ${text}`] } }).applyToHTTPSOptions({});
await assert.rejects(printing("secret:${KUBERNETES_EXEC_INFO-unset}"), /secret:unset/);
console.log("a plugin gets no KUBERNETES_EXEC_INFO, and its output is quoted");

const renewing = configOf({ certFile: "crt" });
for (const content of ["old", "new"]) {
  writeFileSync("crt", content);
  await renewing.applyToHTTPSOptions(options);
}
assert.deepEqual([`${options.cert}`, `${options.agent.options.cert}`], ["new", "old"]);
console.log("the agent keeps the old certificate");
END
node read.mjs
