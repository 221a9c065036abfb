import { expect, test } from "vitest";
import { exporterSchema } from "../../exporter/config.ts";
import { fullSpec as spec } from "../api/testing/full-swarm.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { textAt } from "../kube/object-types-and-accessors.ts";
import { exporterObjects } from "./exporter.ts";

const input = { swarm: storedSwarm("a", "bank"), spec, genesis: "{}", anchor: "", identities: ["one"] };
const objectsOf = (kind: string, changes = {}) =>
  exporterObjects({ ...input, ...changes }, clusterPlatform("image", "operators"))
    .map(({ object }) => object)
    .filter((object) => object.kind === kind);

test("the exporter accepts each sink's configuration, and reads validators and the main archive", () => {
  const configs = objectsOf("ConfigMap").map((map) =>
    exporterSchema.parse(JSON.parse(textAt(map["data"], "config.json"))),
  );
  expect(configs.map(({ name }) => name)).toEqual(["books", "events", "fabric"]);
  expect(configs.map(({ restoredChainId }) => restoredChainId)).toEqual(["ab".repeat(32), undefined, undefined]);
  expect(configs.map(({ startFromBalances }) => startFromBalances)).toEqual([true, false, false]);
  expect(configs[0]!.sources).toEqual([
    { name: "one", url: "https://one.a-peers.bank.svc:7101", archive: false },
    { name: "archive", url: "https://main.a-archive.bank.svc:7101", archive: true },
  ]);
});

test("an exporter mounts the read-only certificate, its own credentials, and no authority's key", () => {
  const sources = [{ secret: { name: "books-app" } }, { secret: { name: "books-ca", items: [{ key: "ca.crt" }] } }];
  const volumes = [
    { name: "config" },
    { secret: { secretName: "a-export-tls" } },
    { projected: { sources } },
    { name: "sidecar-rules" },
  ];
  expect(objectsOf("Deployment")[0]).toMatchObject({ spec: { template: { spec: { volumes } } } });
});

test("new validators and anchors restart no exporter", () => {
  expect(objectsOf("Deployment", { anchor: "{}", identities: ["two"] })).toEqual(objectsOf("Deployment"));
});
