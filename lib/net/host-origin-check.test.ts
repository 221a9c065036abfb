import { expect, test } from "vitest";
import { checkHostAndOrigin } from "./host-origin-check.ts";

test.each([
  ["a local client", true, "127.0.0.1", { host: "127.0.0.1:7400" }],
  ["the server's own page", true, "::1", { host: "[::1]:7401", origin: "http://[::1]:7401" }],
  ["a forwarded port", true, "127.0.0.1", { host: "localhost:50123" }],
  ["a Service name", true, "10.0.0.7", { host: "demo-gateway.default.svc:8443" }],
  ["a kubelet's probe", true, "10.0.0.7", { host: "10.0.0.7:8443" }],
  ["a rebound name", false, "127.0.0.1", { host: "localhost.evil.example" }],
  ["a rebound name on a dual-stack listener", false, "::ffff:127.0.0.1", { host: "evil.example" }],
  ["a rebound POST on another interface", false, "10.0.0.7", { host: "evil.example", origin: "http://evil.example" }],
  ["a page on another port", false, "127.0.0.1", { host: "localhost:7400", origin: "http://localhost:3000" }],
  ["a sandboxed page", false, "127.0.0.1", { host: "localhost", origin: "null" }],
  ["no Host", false, "127.0.0.1", {}],
])("%s is served: %s", (_, isServed, localAddress, headers) => {
  expect(checkHostAndOrigin({ headers, socket: { localAddress } }) === undefined).toBe(isServed);
});
