import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { findFreePort, occupyPort } from "./free-port.ts";

test("a port is given out once, although nothing listens on it", async () => {
  const ports = [...(await Promise.all([findFreePort(), findFreePort()])), await findFreePort()];
  expect(new Set(ports).size).toBe(3);
  for (const port of ports) expect((await occupyPort(port))?.close()).toBeDefined();
});

const range = "/proc/sys/net/ipv4/ip_local_port_range";

test.runIf(existsSync(range))("the kernel cannot give it to a connection", async () => {
  expect(await findFreePort()).toBeLessThan(Number.parseInt(readFileSync(range, "utf8"), 10));
});
