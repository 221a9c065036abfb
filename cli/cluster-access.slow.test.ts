/** Tests which API server the program chooses. */
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { type Cluster, createCluster, failure, swarmResource } from "./testing/api-server-fixture.ts";
import { mainFile, type RunOptions } from "./testing/run-cli-process.ts";

interface Config {
  readonly users: readonly { readonly name: string }[];
  readonly clusters: readonly { readonly name: string }[];
}

/** The user's cluster, and a devnet. */
let theirs: Cluster;
let ours: Cluster;
let users: string;
let devnetConfig: string;
beforeEach(async () => {
  theirs = await createCluster();
  ours = await createCluster();
  theirs.put(swarmResource, "theirs", { spec: {} });
  ours.put(swarmResource, "ours", { spec: {} });
  users = join(theirs.home.path, ".kube", "config");
  devnetConfig = join(theirs.home.path, ".swarm", "kubeconfig");
  mkdirSync(join(theirs.home.path, ".swarm"));
});
afterEach(async () => {
  await theirs[Symbol.asyncDispose]();
  await ours[Symbol.asyncDispose]();
});

const copyOurs = () => writeFileSync(devnetConfig, readFileSync(join(ours.home.path, ".kube", "config")));
/** Names of the swarms that the program shows. */
async function listSwarms(args: readonly string[] = [], options: RunOptions = {}): Promise<string[]> {
  const { out, err } = await theirs.run(["status", "--output", "json", ...args], options);
  expect(err).toBe("");
  const { swarms } = JSON.parse(out) as { swarms: { name: string }[] };
  return swarms.map(({ name }) => name);
}

test("precedence: --kubeconfig, then KUBECONFIG, then a devnet, then the user's configuration", async () => {
  expect(await listSwarms()).toEqual(["theirs"]);
  copyOurs();
  expect(await listSwarms()).toEqual(["ours"]);
  expect(await listSwarms([], { env: { KUBECONFIG: users } })).toEqual(["theirs"]);
  expect(await listSwarms(["--kubeconfig", devnetConfig], { env: { KUBECONFIG: users } })).toEqual(["ours"]);
});

test("of several files in KUBECONFIG, the first that names a context, as for kubectl", async () => {
  const others = join(ours.home.path, ".kube", "config");
  const listed = (...files: readonly string[]) => ({ env: { KUBECONFIG: files.join(delimiter) } });
  // Both files use the same names.
  expect(await listSwarms([], listed(users, others))).toEqual(["theirs"]);
  const text = readFileSync(others, "utf8");
  writeFileSync(others, text.replace(/"(name|cluster|user|current-context)":"/g, "$&other-"));
  expect(await listSwarms([], listed("missing", users, others))).toEqual(["theirs"]);
  expect(await listSwarms(["--context", "other-test"], listed(users, others))).toEqual(["ours"]);
});

test.each<[string, (config: Config) => unknown]>([
  [
    "runs a program",
    ({ users: [user], ...rest }) => ({
      ...rest,
      users: [
        {
          name: user?.name,
          user: { exec: { apiVersion: "client.authentication.k8s.io/v1", command: "touch", args: ["run"] } },
        },
      ],
    }),
  ],
  [
    "leads elsewhere",
    ({ clusters: [cluster], ...rest }) => ({
      ...rest,
      clusters: [{ name: cluster?.name, cluster: { server: "http://192.0.2.1" } }],
    }),
  ],
])("an auto-discovered file that %s is not used", async (_, changed) => {
  writeFileSync(devnetConfig, stringify(changed(parse(readFileSync(users, "utf8")))));
  const { code, err } = await theirs.run(["status"]);
  expect([code, err]).toEqual([2, expect.stringContaining("was not written by a swarm on this machine")]);
  expect(existsSync(join(theirs.home.path, "run"))).toBe(false);
});

test("as a kubectl plugin: uses kubectl's cluster and the plugin's name", async () => {
  copyOurs();
  const plugin = join(theirs.home.path, "kubectl-swarm");
  symlinkSync(mainFile, plugin);
  expect(await listSwarms([], { file: plugin })).toEqual(["theirs"]);
  expect(await listSwarms(["--kubeconfig", devnetConfig], { file: plugin })).toEqual(["ours"]);
  const { out } = await theirs.run(["scale", "--help"], { file: plugin });
  expect(out).toMatch(/^Usage: kubectl swarm scale \[options\] <name>\n/);
});

test("contexts and namespaces", async () => {
  theirs.put(swarmResource, "abroad", { spec: {} }, "abroad");
  const config = parse(readFileSync(users, "utf8")) as { contexts: { name: string; context: object }[] };
  const [first] = config.contexts;
  const second = { name: "second", context: { ...first?.context, namespace: "abroad" } };
  writeFileSync(users, stringify({ ...config, contexts: [first, second] }));
  expect(await listSwarms()).toEqual(["theirs"]);
  expect(await listSwarms(["--context", "second"])).toEqual(["abroad"]);
  expect(await listSwarms(["--context", "second", "-n", "default"])).toEqual(["theirs"]);
  const unknown = await theirs.run(["status", "--context", "third"]);
  expect(unknown).toMatchObject({ code: 2, err: `${users} has no context third. It has: ${first?.name}, second.\n` });
});

test("a stopped devnet is named", async () => {
  copyOurs();
  await ours.server.close();
  const { code, err } = await theirs.run(["status"]);
  expect(code).toBe(6);
  expect(err).toContain(`(${devnetConfig}) does not answer: `);
  expect(err).toContain("Is npm start running? Another server is chosen with --kubeconfig FILE.");
  const KUBECONFIG = [devnetConfig, users].join(delimiter);
  expect((await theirs.run(["status"], { env: { KUBECONFIG } })).err).toContain("Is npm start running?");
});

test("none, or one that cannot be read", async () => {
  rmSync(users);
  const none = await theirs.run(["status"]);
  expect([none.code, none.err]).toEqual([
    6,
    "There is no swarm on this machine and no kubeconfig. Start one with npm start, or name a cluster with --kubeconfig FILE.\n",
  ]);
  expect(await theirs.run(["status", "--kubeconfig", "none"])).toMatchObject(failure(2, /^none cannot be read: /));
  writeFileSync(users, "clusters: []\n");
  expect(await theirs.run(["status"])).toMatchObject(failure(2, / names no current cluster/));
  writeFileSync(users, "a: [");
  expect(await theirs.run(["status"])).toMatchObject(failure(2, / cannot be read: /));
});

test("as with kubectl, no token is sent without TLS", async () => {
  const config = parse(readFileSync(users, "utf8")) as { users: { name: string }[] };
  writeFileSync(
    users,
    stringify({ ...config, users: [{ name: config.users[0]?.name, user: { token: "secret-token" } }] }),
  );
  expect(await listSwarms()).toEqual(["theirs"]);
  expect(theirs.server.requests.filter(({ authorization }) => authorization)).toEqual([]);
});
