/** The Gateway API sample must fit the Services that the operator makes, and the addresses that it announces. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { spec as schema } from "../api/spec/spec.ts";
import { storedSwarm } from "../api/testing/quickstart.ts";
import { readSample } from "../api/testing/samples.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { gatewayObjects } from "./gateway.ts";
import { seatServiceObject } from "./service.ts";

const text = readFileSync(new URL("../../manifests/gateway-api/routes.yaml", import.meta.url), "utf8");
const [gateway, ...routes] = parseAllDocuments(text).map((document) => document.toJS());
/** The sample's first comment says how the swarm's spec changes. */
const advice = parse(text.match(/(?<=^# {3}).*/gm)!.join("\n"));
const spec = schema.parse({ ...parse(readSample("consortium/frankfurt")).spec, ...advice });
const swarm = storedSwarm("frankfurt", "bank");

/** Returns the name of the Service's port to which a listener forwards, after that of the Service. */
function backendOf(listenerPort: number | undefined): string {
  const input = { swarm, spec, validators: [], serving: { revision: "", spec }, green: undefined };
  const services = [
    ...gatewayObjects(input, clusterPlatform("image", "operators")).map(({ object }) => object),
    ...spec.exposure.announce.map(({ seat }) => seatServiceObject(swarm, spec, { seat, generation: 1 })),
  ].filter(({ kind }) => kind === "Service");
  const listener = gateway.spec.listeners.find(({ port }: { port: number }) => port === listenerPort);
  expect(listener.protocol).toBe("TCP");
  const route = routes.find((each) => each.spec.parentRefs[0].sectionName === listener.name);
  expect(route).toMatchObject({ apiVersion: "gateway.networking.k8s.io/v1", kind: "TCPRoute" });
  const [{ name, port }] = route.spec.rules[0].backendRefs;
  const { ports } = Object(services.find(({ metadata }) => metadata.name === name)?.["spec"]);
  return `${name} ${ports.find((each: { port: number }) => each.port === port).name}`;
}

test("banks reach the gateways, and other sites each seat at its announced ports, with TLS passed through", () => {
  expect([8_443, 8_444].map(backendOf)).toEqual(["frankfurt-gateway clients", "frankfurt-gateway grpc"]);
  expect(spec.exposure.announce).toHaveLength(spec.replicas);
  for (const { seat, port, rpcPort } of spec.exposure.announce)
    expect([port, rpcPort].map(backendOf)).toEqual([`${seat} p2p`, `${seat} rpc`]);
});
