import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, test } from "vitest";
import { findFreePort } from "../lib/testing/free-port.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { pods } from "../operator/kube/kinds.ts";
import { pathOf } from "../operator/kube/object-types-and-accessors.ts";
import { openEmbeddedCluster } from "./embedded-cluster.ts";
import { writePidFile } from "./pid-files.ts";

const program = `require("node:net").createServer().listen(0, "127.0.0.1", function () {
  console.log(this.address().port);
})`;

test("an orphan of an earlier start is killed, not reported as a port conflict", async () => {
  const directory = temporaryFolder();
  const orphan = spawn(process.execPath, ["-e", program], { stdio: ["ignore", "pipe", "inherit"] });
  const [line] = await once(createInterface(orphan.stdout!), "line");
  mkdirSync(join(directory, "run"));
  writePidFile(join(directory, "run"), "orphan", orphan.pid!);
  const problems: string[] = [];
  const opened = await openEmbeddedCluster({
    programs: {},
    directory,
    portBase: 7_400,
    fixedPorts: { page: Number(line), "api server": await findFreePort() },
    operated: false,
    onProblem: (message) => problems.push(message),
  });
  orphan.kill("SIGKILL");
  expect([opened.kind, problems]).toEqual(["open", ["killed orphans of an earlier start: orphan"]]);
  if (opened.kind === "open") await opened.cluster.close();
});

test("validator pods with ports of another base are recreated", async () => {
  const directory = temporaryFolder();
  const openCluster = async (portBase: number) => {
    const fixedPorts = { "api server": await findFreePort() };
    const opened = await openEmbeddedCluster({
      directory,
      portBase,
      fixedPorts,
      programs: {},
      operated: false,
      onProblem: () => {},
    });
    if (opened.kind === "failed") throw new Error(opened.reason);
    return opened.cluster;
  };
  const request = { signal: new AbortController().signal, deadlineMs: 10_000 };
  const hasPod = async (portBase: number) => {
    const cluster = await openCluster(portBase);
    const path = pathOf(pods, cluster.namespace, "quick-a");
    const { kind } = await cluster.api("test").request({ method: "GET", path, ...request });
    await cluster.close();
    return kind === "ok";
  };
  const first = await openCluster(30_600);
  const ports = [{ name: "p2p", containerPort: first.addresses.pod("quick-a").p2p }];
  const pod = { metadata: { name: "quick-a" }, spec: { containers: [{ name: "validator", image: "none", ports }] } };
  const body = { type: "application/json", value: { apiVersion: "v1", kind: "Pod", ...pod } } as const;
  const path = pathOf(pods, first.namespace);
  expect(await first.api("test").request({ method: "POST", path, body, ...request })).toMatchObject({ kind: "ok" });
  await first.close();
  expect(await hasPod(30_600)).toBe(true);
  expect(await hasPod(30_700)).toBe(false);
});
