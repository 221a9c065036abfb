/**
 * Runs the contract over the embedded API server, in process and over HTTPS, and over the server of KUBECONFIG if that
 * is on this machine, in a namespace of its own.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createApiServer } from "../../devnet/api-server/api-server.ts";
import { createApiClient } from "../kube/api-client.ts";
import { systemClock } from "../kube/clock.ts";
import { KubeConfig } from "../kube/kube-config.ts";
import { describeContract } from "./api-server-contract-suite.ts";
import type { ContractServer } from "./api-server-fixture.ts";
import { openCluster } from "./testing/cluster.ts";

describeContract("in process", () => embedded(false));
describeContract("over HTTPS", () => embedded(true));

const cluster = localCluster();
if (cluster) describeContract("the cluster of KUBECONFIG", () => openCluster(cluster));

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
    const config = new KubeConfig();
    config.loadFromString(listening.kubeconfig);
    return createApiClient({ config, clock: systemClock, userAgent: "contract" });
  }
}

/** Accepts only a local cluster: having KUBECONFIG set is no consent to tests in a shared one. */
function localCluster(): KubeConfig | undefined {
  const file = process.env["KUBECONFIG"] ?? "";
  if (file === "") return undefined;
  const config = new KubeConfig();
  config.loadFromFile(file);
  return URL.parse(config.getCurrentCluster()?.server ?? "")?.hostname === "127.0.0.1" ? config : undefined;
}
