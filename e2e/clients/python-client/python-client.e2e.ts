/** A client of openapi-python-client, which reads XML only with the configuration that the guide gives. */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { install } from "../../../testkit/programs/programs.ts";
import { runTool } from "../../../testkit/programs/source.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { buildFromDocument } from "../generated/builds.ts";
import { debtorName, order, saveBankCredentials, useClientsSwarm } from "../generated/swarm.ts";

const config = join(import.meta.dirname, "config.yaml");
const generator = install("openapi-python-client");
const built = buildFromDocument("client-openapi-python", [generator, readFileSync(config, "utf8")], (cwd) => {
  const options = ["--path", "openapi.json", "--config", config, "--meta", "none", "--output-path", "gateway"];
  const env = { PYTHONPATH: generator };
  runTool("python3", ["-m", "openapi_python_client", "generate", ...options, "--fail-on-warning"], { cwd, env });
});
const shared = useClientsSwarm();

test("it pays and fetches a statement", async () => {
  const swarm = await shared();
  const args = [
    join(import.meta.dirname, "bank.py"),
    swarm.gateway(0).url,
    await saveBankCredentials(swarm, frankfurt),
  ];
  const env = { ...process.env, PYTHONPATH: `${built}:${generator}` };
  const running = promisify(execFile)("python3", args, { env });
  running.child.stdin!.end(order().body);
  const { stdout } = await running;
  expect(stdout).toMatch(/^ACSC\n<\?xml.*<\/BkToCstmrStmt>/s);
  expect(stdout).toContain(debtorName);
});
