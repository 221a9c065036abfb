import { expect, test } from "vitest";
import { siteProfileSchema, siteSchema } from "../../protocol/ledger/state/membership/site.ts";
import { exposure } from "../api/spec/exposure-gateway-monitoring.ts";
import { remoteSeats, seatEndpoints } from "./seat-endpoints.ts";

const ports = [
  { name: "p2p", port: 7100, nodePort: 30100 },
  { name: "rpc", port: 7101, nodePort: 30101 },
];

test.each([
  [{}, [], []],
  [{}, [{ hostname: "lb.example" }], ["/dns/lb.example/tcp/7100", "https://lb.example:7101"]],
  [
    {},
    [{ ip: "203.0.113.1" }, { ip: "2001:db8::1" }],
    ["/ip6/2001:db8::1/tcp/7100", "/ip4/203.0.113.1/tcp/7100", "https://[2001:db8::1]:7101"],
  ],
  [
    { announce: [{ seat: "a-0", host: "a.example", rpcPort: 443 }] },
    [{ ip: "203.0.113.1" }],
    ["/dns/a.example/tcp/7100", "https://a.example:443"],
  ],
  [
    { type: "NodePort", announce: [{ seat: "a-0", host: "a.example" }] },
    [],
    ["/dns/a.example/tcp/30100", "https://a.example:30101"],
  ],
])("a seat's address is the announced one, or its load balancer's: %j %j", (given, ingress, expected) => {
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "a-0" },
    spec: { ports },
    status: { loadBalancer: { ingress } },
  };
  const endpoints = seatEndpoints({ exposure: exposure.parse({ type: "LoadBalancer", ...given }) }, ["a-0"], [service]);
  expect(siteProfileSchema.parse({ endpoints }).endpoints.flatMap(({ p2p, rpc }) => [...p2p, rpc])).toEqual(expected);
});

test("a site neither places another's seat nor gets an invalid URL into a configuration", () => {
  const site = (name: string, urls: Record<string, string>) => ({
    ...siteSchema.parse({ name, regions: [{ name: "r", weight: 1 }] }),
    profile: {
      ...siteProfileSchema.parse({}),
      endpoints: Object.entries(urls).map(([seat, rpc]) => ({ seat, rpc, p2p: [] })),
    },
  });
  const sites = [
    site("a", { "a-0": "https://a:1" }),
    site("b", { "b-0": "https://b:99999", "c-0": "https://b:1" }),
    site("c", { "c-0": "https://c:1" }),
  ];
  const members = sites.map(({ name }) => ({ id: `${name}-0`, site: name, power: 1 }));
  expect(remoteSeats("a", { sites, members }).map(({ rpc }) => rpc)).toEqual(["https://c:1"]);
});
