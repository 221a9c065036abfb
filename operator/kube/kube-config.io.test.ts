/** What needs no API server. e2e/kubernetes/plugin/kubeconfigs.ts compares the rest with kubectl. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { configOfFile } from "./kube-config.ts";
import { findProxy } from "./kubeconfig/proxy.ts";

function writeConfig(folder: string, user: object): string {
  const file = join(folder, "config");
  const config = {
    "current-context": "a",
    contexts: [{ name: "a", context: { cluster: "a", user: "a" } }],
    clusters: [{ name: "a", cluster: { server: "https://127.0.0.1:1" } }],
    users: [{ name: "a", user }],
  };
  writeFileSync(file, JSON.stringify(config));
  return file;
}

test("a rotated token file counts at once, and its last content while it is gone", async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "token"), "first\n");
  const { credentials } = configOfFile(writeConfig(folder, { tokenFile: "token" }));
  expect(await credentials.get()).toEqual({ authorization: "Bearer first" });
  writeFileSync(join(folder, "token"), "second");
  expect(await credentials.get()).toEqual({ authorization: "Bearer second" });
  rmSync(join(folder, "token"));
  expect(await credentials.get()).toEqual({ authorization: "Bearer second" });
});

/** A user whose plugin prints this, and a function that counts its runs. */
function withPlugin(output: object | string) {
  const folder = temporaryFolder();
  const runs = join(folder, "runs");
  const args = ["-c", 'printf . >> "$0"; printf %s "$1"', runs, JSON.stringify(output)];
  const exec = { apiVersion: "client.authentication.k8s.io/v1", command: "sh", args, interactiveMode: "Never" };
  const { credentials } = configOfFile(writeConfig(folder, { exec }));
  return { credentials, runs: () => readFileSync(runs).length };
}

test("a plugin runs once for concurrent requests, and again after a 401", async () => {
  const { credentials, runs } = withPlugin({ status: { token: "t" } });
  const [first] = await Promise.all([credentials.get(), credentials.get()]);
  await credentials.get();
  expect(runs()).toBe(1);
  credentials.refused(first);
  await credentials.get();
  // A late answer to the old credentials says nothing about the new ones.
  credentials.refused(first);
  await credentials.get();
  expect(runs()).toBe(2);
});

test("a plugin runs again when its credentials have expired", async () => {
  const { credentials, runs } = withPlugin({ status: { token: "t", expirationTimestamp: "2020-01-01T00:00:00Z" } });
  await credentials.get();
  await credentials.get();
  expect(runs()).toBe(2);
});

test("no error quotes a plugin's output or a kubeconfig", async () => {
  const reason = await withPlugin("top-secret").credentials.get().catch(String);
  expect(reason).toMatch(/^Error: sh printed no ExecCredential of \S+ with a token or a certificate$/);
  const file = join(temporaryFolder(), "config");
  writeFileSync(file, "users:\n- token: top-secret: [");
  expect(() => configOfFile(file)).toThrow(/config cannot be read: line 2 is no valid YAML\.$/);
});

test.each([
  ["https://api.bank.example", "", true],
  ["https://api.bank.example", "*", false],
  ["https://api.bank.example", "other, BANK.example", false],
  ["https://api.bank.example", "ank.example", true],
  ["https://api.bank.example", "*.bank.example", false],
  ["https://bank.example", ".bank.example", true],
  ["https://bank.example:6443", "bank.example:6443", false],
  ["https://bank.example", "bank.example:6443", true],
  ["https://10.1.2.3", "10.0.0.0/8", false],
  ["https://11.1.2.3", "10.0.0.0/8,10.0.0.0/99,2.3", true],
  ["https://[fd00::1]:6443", "fd00::/8", false],
  ["https://[fd00::1]:6443", "[fd00::1]:6443", false],
  ["https://127.0.0.2", "", false],
  ["http://bank.example", "", false],
])("%s with NO_PROXY=%s uses HTTPS_PROXY: %s", (server, NO_PROXY, isUsed) => {
  const proxy = findProxy(new URL(server), "", { HTTPS_PROXY: "proxy:3128", NO_PROXY });
  expect(proxy?.href).toBe(isUsed ? "http://proxy:3128/" : undefined);
});
