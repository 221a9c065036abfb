import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { UsageError } from "../../lib/service/exit.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { type OperatorSettings, parseOptions } from "./command-line-options.ts";

const directory = sharedFolder();
const kubeconfig = join(directory, "kubeconfig");
writeFileSync(
  kubeconfig,
  JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": "one",
    contexts: [{ name: "one", context: { cluster: "one", user: "one", namespace: "settlement" } }],
    clusters: [{ name: "one", cluster: { server: "https://127.0.0.1:6443" } }],
    users: [{ name: "one", user: { token: "t" } }],
  }),
);

function settings(args: readonly string[]): OperatorSettings {
  return parseOptions(["--kubeconfig", kubeconfig, "--image", "image:1", ...args], {});
}

test("without options: the whole cluster, one address, the lease in the context's namespace", () => {
  expect(settings([])).toMatchObject({
    scope: { kind: "cluster" },
    lease: { namespace: "settlement", name: "validatorswarm.io-operator" },
    image: "image:1",
    addresses: [{ host: "::", port: 8081 }],
    logLevel: "info",
    credentials: undefined,
  });
});

test("namespaces are repeated or listed, and each is there once", () => {
  const { scope } = settings(["--namespace", "a,b", "--namespace", "b", "--namespace", "c"]);
  expect(scope).toEqual({ kind: "namespaces", namespaces: ["a", "b", "c"] });
});

test("the banks' endpoints are separated by spaces, because a URL may have a comma", () => {
  expect(settings([]).bankEndpoints).toEqual([]);
  expect(settings(["--bank-endpoints", "A:http://a/b,c B:http://b"]).bankEndpoints).toEqual([
    "A:http://a/b,c",
    "B:http://b",
  ]);
});

test("probes and metrics may have addresses of their own, IPv6 too", () => {
  const { addresses } = settings(["--health-address", "[::1]:1", "--metrics-address", ":2"]);
  expect(addresses).toEqual([
    { host: "::1", port: 1 },
    { host: "::", port: 2 },
  ]);
  expect(settings(["--health-address", "a:3", "--metrics-address", "a:3"]).addresses).toHaveLength(1);
});

test("the certificate options must be given together", () => {
  const files = ["--validator-ca", "a", "--validator-cert", "c"];
  expect(() => settings(files)).toThrow(/all three or none/);
  expect(settings([...files, "--validator-key", "k"]).credentials).toEqual({ ca: "a", cert: "c", key: "k" });
});

test.each([
  [[], /--image/],
  [["--image", "i"], /name the cluster with --kubeconfig/],
  [["--image", "i", "--kubeconfig", "/nonexistent"], /\/nonexistent cannot be read/],
  [["--image", "i", "--kubeconfig", kubeconfig, "--namespace", "Big"], /"Big" is no namespace/],
  [["--image", "i", "--kubeconfig", kubeconfig, "--health-address", "8081"], /host:port/],
  [["--image", "i", "--kubeconfig", kubeconfig, "--health-address", "a:70000"], /host:port/],
  [["--image", "i", "--kubeconfig", kubeconfig, "--log-level", "loud"], /Allowed choices/],
  [["--image", "i", "--kubeconfig", kubeconfig, "--colour", "red"], /unknown option/],
])("%j is rejected with a message", (args, message) => {
  expect(() => parseOptions(args, {})).toThrow(UsageError);
  expect(() => parseOptions(args, {})).toThrow(message);
});
