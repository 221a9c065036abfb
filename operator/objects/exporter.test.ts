import { expect, test } from "vitest";
import { exporterSchema } from "../../exporter/config.ts";
import { swarmExportApi } from "../api/swarm-export.ts";
import { sampleExtension } from "../api/testing/extensions.ts";
import { fullSpec as spec } from "../api/testing/full-swarm.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { textAt } from "../kube/object-types-and-accessors.ts";
import { exporterObjects } from "./exporter.ts";

const input = { swarm: storedSwarm("a", "bank"), spec, genesis: "{}", anchor: "", identities: ["one"] };
const platform = clusterPlatform("image", "operators");

function objectOf(kind: string, exported = {}, changes = {}) {
  const objects = exporterObjects({ ...input, ...changes }, sampleExtension(swarmExportApi, exported), platform);
  return objects.find(({ object }) => object.kind === kind)!.object;
}

test.each([
  { postgres: { schema: "books" }, startFromBalances: true, restoredChainId: "ab".repeat(32) },
  { kafka: { brokers: ["kafka:9093"], topic: "bookings", sasl: "PLAIN" } },
  { fabric: { peers: ["peer:7051"], channel: "a", mspId: "A", serverName: "peer" } },
])("the exporter accepts the configuration for %j, and reads validators and the main archive", (sink) => {
  const map = objectOf("ConfigMap", { postgres: undefined, ...sink });
  expect(exporterSchema.parse(JSON.parse(textAt(map["data"], "config.json")))).toMatchObject({
    ...sink,
    name: "books",
    sources: [
      { name: "one", url: "https://one.a-peers.bank.svc:7101", archive: false },
      { name: "archive", url: "https://main.a-archive.bank.svc:7101", archive: true },
    ],
  });
});

test("an exporter mounts the read-only certificate, its own credentials, and no authority's key", () => {
  const sources = [{ secret: { name: "books-app" } }, { secret: { name: "books-ca", items: [{ key: "ca.crt" }] } }];
  const volumes = [
    { name: "config" },
    { secret: { secretName: "a-export-tls" } },
    { projected: { sources } },
    { projected: { sources: [{ secret: { name: "bank-ca" } }] } },
  ];
  expect(objectOf("Deployment")).toMatchObject({ spec: { template: { spec: { volumes } } } });
});

test("new validators, anchors and releases of the swarm restart no exporter", () => {
  const changes = { anchor: "{}", identities: ["two"], spec: { ...spec, image: "next" } };
  expect(objectOf("Deployment", {}, changes)).toEqual(objectOf("Deployment"));
});
