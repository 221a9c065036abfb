/** How `submit`, `proof fetch` and `proof verify` find a swarm when the command line does not name one. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  type Cluster,
  createCluster,
  failure,
  mapResource,
  podResource,
  swarmResource,
} from "../testing/api-server-fixture.ts";
import { markAsDevnet, pod, putQuickstart, regions, setPodPorts } from "../testing/swarm-status-fixture.ts";

/** Port of the discard service, where nothing listens. */
const nowhere = 9;
const uetr = "846d3bc3-b6e3-4a8e-b329-1fce3ad2d4c3";
const hints = {
  submit: "You can name a gateway with --gateway URL.\n",
  proof: "You can name validators with --validator URL.\n",
  verify: "You can name a document that you trust with --genesis FILE.\n",
};

let cluster: Cluster;
beforeEach(async () => {
  cluster = await createCluster();
  writeFileSync(join(cluster.home.path, "x.xml"), "<a/>");
  writeFileSync(join(cluster.home.path, "x.proof"), "proof");
});
afterEach(() => cluster[Symbol.asyncDispose]());

const submit = (...more: string[]) => cluster.run(["submit", "x.xml", "--as", "QSWADEFFXXX", ...more]);
const proof = (...more: string[]) => cluster.run(["proof", "fetch", uetr, ...more]);
const verify = (...more: string[]) => cluster.run(["proof", "verify", "x.proof", ...more]);

describe("on a devnet", () => {
  beforeEach(() => markAsDevnet(cluster));

  test("the gateway is called at its pod's address, preferring a ready one", async () => {
    putQuickstart(cluster);
    const unready = { status: { conditions: [{ type: "Ready", status: "False" }] } };
    cluster.put(podResource, "quickstart-gateway-0", pod("", 0, unready));
    setPodPorts(cluster, "quickstart-gateway-0", { clients: nowhere + 1 });
    setPodPorts(cluster, "quickstart-gateway-7f9c-x2x", { clients: nowhere });
    expect(await submit()).toMatchObject(failure(6, /^The gateway at http:\/\/127\.0\.0\.1:9 does not answer \(/));
  });

  test("a gateway that has no address, is remote or is terminating is ignored", async () => {
    putQuickstart(cluster);
    expect(await submit()).toMatchObject(failure(3, /^No gateway of swarm quickstart is running/));
    setPodPorts(cluster, "quickstart-gateway-7f9c-x2x", { clients: nowhere }, "192.0.2.1");
    expect(await submit()).toMatchObject(failure(3, hints.submit));
  });

  test("validators are called at their pods' addresses", async () => {
    putQuickstart(cluster);
    expect(await proof()).toMatchObject({
      code: 3,
      err: `No validator of swarm quickstart is running. ${hints.proof}`,
    });
    for (const region of regions) setPodPorts(cluster, `quickstart-${region}-0-g1`, { rpc: nowhere });
    const { code, err } = await proof();
    expect([code, err]).toEqual([6, "Too few validators answer. Is the swarm still running?\n"]);
  });

  test("none, one of several, and one by name", async () => {
    expect(await proof()).toMatchObject(failure(3, /^There is no swarm in namespace default of http:/));
    putQuickstart(cluster);
    setPodPorts(cluster, "quickstart-eu-west-0-g1", { rpc: nowhere });
    cluster.put(swarmResource, "other", { spec: {} });
    const several = await proof();
    expect(several.code).toBe(3);
    expect(several.err).toContain(": other, quickstart. Choose one with --swarm NAME. ");
    expect((await proof("--swarm", "quickstart")).code).toBe(6);
    expect(await proof("--swarm", "none")).toMatchObject(failure(3, /^There is no swarm none in namespace default/));
  });

  test("the file and its sender are validated before anything is sent", async () => {
    putQuickstart(cluster);
    setPodPorts(cluster, "quickstart-gateway-7f9c-x2x", { clients: nowhere });
    const none = await cluster.run(["submit", "none.xml"]);
    expect([none.code, none.err]).toEqual([2, "none.xml cannot be read.\n"]);
    const noSender = await cluster.run(["submit", "-"], { input: "<a/>" });
    expect([noSender.code, noSender.err]).toEqual([
      2,
      "- names no instructing agent. Say who sends it with --as BIC.\n",
    ]);
    expect(await cluster.run(["proof", "fetch", "E2E-1"])).toMatchObject(failure(2, "E2E-1 is not a UETR"));
  });

  test("a stopped devnet is reported as stopped", async () => {
    await cluster.server.close();
    const { code, err } = await submit();
    expect([code, err]).toEqual([6, expect.stringContaining("Is npm start running?")]);
    expect(err).toContain(hints.submit);
  });
});

test("a devnet is called directly from any folder", async () => {
  markAsDevnet(cluster);
  writeFileSync(join(cluster.home.path, ".swarm", "ports.json"), "{}");
  putQuickstart(cluster);
  setPodPorts(cluster, "quickstart-eu-west-0-g1", { rpc: nowhere });
  const env = { SWARM_DIR: "elsewhere", KUBECONFIG: join(cluster.home.path, ".swarm", "kubeconfig") };
  const { code, err } = await cluster.run(["proof", "fetch", uetr], { env });
  expect([code, err]).toEqual([6, "Too few validators answer. Is the swarm still running?\n"]);
});

test("in a cluster the gateway is called with the swarm's certificate, unless it requires another", async () => {
  putQuickstart(cluster);
  setPodPorts(cluster, "quickstart-gateway-7f9c-x2x", { clients: nowhere });
  setPodPorts(cluster, "quickstart-eu-west-0-g1", { rpc: nowhere });
  expect(await submit()).toMatchObject(failure(3, "There is no Secret quickstart-reader-tls"));
  cluster.put(swarmResource, "quickstart", { spec: { gateway: { tls: { secretName: "server" } } } });
  expect(await submit()).toMatchObject(failure(2, "certificates of your own authority"));
  expect(await proof()).toMatchObject(failure(3, "There is no Secret quickstart-reader-tls"));
});

test("the genesis document is the one that the API server has, also after the swarm is gone", async () => {
  const { code, err } = await verify("--swarm", "quickstart");
  expect([code, err]).toEqual([
    3,
    expect.stringMatching(/^There is no ConfigMap quickstart-genesis in namespace default/),
  ]);
  expect(err).toContain(hints.verify);
  cluster.put(mapResource, "quickstart-genesis", { data: { "genesis.json": "{}" } });
  const damaged = await verify("--swarm", "quickstart");
  expect([damaged.code, damaged.err]).toEqual([2, expect.stringMatching(/^ConfigMap quickstart-genesis: /)]);
  putQuickstart(cluster);
  expect((await verify()).err).toBe(damaged.err);
});
