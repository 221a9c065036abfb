/** Runs the contract over the embedded API server. The kubernetes suite runs it over a real one. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createApiServer } from "../../devnet/api-server/api-server.ts";
import { createApiClient } from "../kube/api-client.ts";
import { systemClock } from "../kube/clock.ts";
import { configOfFile } from "../kube/kube-config.ts";
import { describeContract } from "./api-server-contract-suite.ts";
import type { ContractServer } from "./api-server-fixture.ts";

describeContract("in process", () => embedded(false));
describeContract("over HTTPS", () => embedded(true));

async function embedded(overHttps: boolean): Promise<ContractServer> {
  const directory = mkdtempSync(join(tmpdir(), "contract-"));
  const opened = await createApiServer({ directory, clock: systemClock });
  if (opened.kind === "failed") throw new Error(opened.message);
  const { server } = opened;
  const api = overHttps ? await overSockets() : server.client("contract");
  return {
    api,
    namespace: "default",
    compact: () => Promise.resolve(server.compact()),
    async close() {
      api.close();
      await server.close();
      rmSync(directory, { recursive: true });
    },
  };

  async function overSockets() {
    const listening = await server.listen({ port: 0 });
    if (listening.kind === "failed") throw new Error(listening.message);
    const file = join(directory, "kubeconfig");
    writeFileSync(file, listening.kubeconfig);
    const config = configOfFile(file);
    return createApiClient({ config, clock: systemClock, userAgent: "contract" });
  }
}
