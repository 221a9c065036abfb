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
const built = buildFromDocument("client-openapi-python", [generator, readFileSync(config, "utf8")], (folder) => {
  const paths = ["--path", join(folder, "openapi.json"), "--config", config, "--output-path", join(folder, "gateway")];
  // It runs in the repository, whose `.python-version` has chosen the interpreter for its packages.
  runTool("python3", ["-m", "openapi_python_client", "generate", ...paths, "--meta", "none", "--fail-on-warning"], {
    env: { PYTHONPATH: generator },
  });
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
