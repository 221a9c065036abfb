/** Lists what the product offers, from the servers, descriptors and objects themselves, and compares it with the table. */
import { channel } from "node:diagnostics_channel";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { DescService } from "@bufbuild/protobuf";
import type { FastifyInstance } from "fastify";
import { parseAllDocuments } from "yaml";
import { buildAssets, type PageName } from "../../../cli/console/assets.ts";
import { describeApi } from "../../../gateway/http/routes.ts";
import { WRITER_METHODS } from "../../../gateway/netting/writer-api.ts";
import { spec as specSchema } from "../../../operator/api/spec/spec.ts";
import { withEdits } from "../../../operator/api/testing/invalid-specs.ts";
import { clusterPlatform } from "../../../operator/cluster/platform.ts";
import { arrayAt, type KubeObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { componentLabel } from "../../../operator/objects/names.ts";
import { allObjects, podsIn } from "./pods.ts";
import { swarmSpec } from "./resources.ts";

const root = join(import.meta.dirname, "../../..");

/** Returns `METHOD /path` of every route that the gateway's router gets, also of one that OpenAPI does not show. */
export async function httpRoutes(plant?: (app: FastifyInstance) => void): Promise<string[]> {
  const routes: string[] = [];
  function watch(message: unknown): void {
    const { fastify } = message as { readonly fastify: FastifyInstance };
    fastify.addHook("onRoute", ({ method, url }) => {
      for (const each of [method].flat()) routes.push(`${each} ${url}`);
    });
    plant?.(fastify);
  }
  const created = channel("fastify.initialization");
  created.subscribe(watch);
  await describeApi().finally(() => created.unsubscribe(watch));
  return routes;
}

/** Returns the services of a package under `protocol/proto`. */
export async function servicesOf(name: string): Promise<DescService[]> {
  const modules = await Promise.all(globSync(join(root, "protocol/proto", name, "**/*_pb.js")).map((at) => import(at)));
  return modules.flatMap((each) => Object.values<DescService>(each)).filter(({ kind }) => kind === "service");
}

const methodsOf = async (name: string) => (await servicesOf(name)).flatMap(({ methods }) => methods.map((m) => m.name));

/** A page has no router, so its paths are those of its files and those that its source compares with. */
function pagePaths(page: PageName): string[] {
  const source = readFileSync(join(root, "cli", page, "server.ts"), "utf8");
  const compared = Array.from(source.matchAll(/pathname [!=]== "([^"]+)"/g), ([, path]) => path!);
  return [...new Set([...buildAssets(page).keys(), ...compared])].map((path) => `GET ${path}`);
}

/** Returns every operation by its server. An archiver is asked for all that a validator serves. */
export async function operationsByServer(plant?: Parameters<typeof httpRoutes>[0]) {
  return {
    gateway: [...(await httpRoutes(plant)), ...(await methodsOf("gateway")).map((name) => `gRPC ${name}`)],
    validator: await methodsOf("validator"),
    writer: [...WRITER_METHODS],
    console: [...pagePaths("console"), "POST /desks/:bic/:id/:action"],
    desk: [...pagePaths("desk"), "GET /gateway/:path", "POST /orders"],
  };
}

/** Returns the objects of a swarm that runs every component. */
export function objectsOfAllComponents(): KubeObject[] {
  const url = "https://bank.example";
  const own = swarmSpec({ store: url, screening: url, editors: url, editorsPlain: url });
  const group = { "gateway.groups": [{ name: "own" }], "gateway.institutions.0.group": "own" };
  const spec = specSchema.parse(withEdits(own, { ...group, "gateway.netting": {}, "exposure.type": "LoadBalancer" }));
  return allObjects(spec, { seat: "seat", genesis: "" }, clusterPlatform("validator-swarm:1", "operators"));
}

/** Returns `COMPONENT PORT` for each port of a container and each target of a Service, the operator's included. */
export function declaredPorts(objects: readonly KubeObject[]): string[] {
  const installed = parseAllDocuments(readFileSync(join(root, "manifests/operator/cluster.yaml"), "utf8"));
  const all = [...objects, ...installed.map((document) => document.toJS())];
  const ofPods = podsIn(all).flatMap(({ component, ports }) =>
    Object.keys(ports).map((port) => `${component || "operator"} ${port}`),
  );
  const ofServices = all
    .filter(({ kind }) => kind === "Service")
    .flatMap(({ spec }) =>
      arrayAt(spec, "ports").map(
        (port) => `${textAt(spec.selector, componentLabel) || "operator"} ${Object(port).targetPort}`,
      ),
    );
  return [...new Set([...ofPods, ...ofServices])];
}

/** Says what exists without a row, what has a row without existing, and what has two rows. */
export function compare(existing: readonly string[], listed: readonly string[]): string[] {
  return [
    ...existing.filter((each) => !listed.includes(each)).map((each) => `${each} has no row in tools/trust/table.ts`),
    ...listed.filter((each) => !existing.includes(each)).map((each) => `${each} has a row, and does not exist`),
    ...listed.filter((each, at) => listed.indexOf(each) !== at).map((each) => `${each} has two rows`),
  ];
}
