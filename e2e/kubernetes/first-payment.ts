/**
 * Follows docs/operations/install.md from its first line: from an empty cluster and a release's files to a settled payment, and
 * back.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { configMaps, validatorSwarms } from "../../operator/kube/kinds.ts";
import { isRecord, pathOf } from "../../operator/kube/objects.ts";
import packageJson from "../../package.json" with { type: "json" };
import { folderArchive } from "../../tools/release/folders.ts";
import { bodyOf, reached, type Suite } from "../api/suite.ts";
import { follow, type Terminal } from "../pages.ts";
import { openArgo } from "./argo-cd.ts";
import { terminalOf } from "./terminal.ts";

const namespace = "trial";
const swarm = "trial";

export async function firstPayment(suite: Suite): Promise<string> {
  const { directory, env } = terminalOf(suite);
  const { name, version } = packageJson;
  writeFileSync(join(directory, `${name}-${version}-manifests.tgz`), folderArchive("manifests"));
  const started = performance.now();
  const said = await follow("operations/install.md#a-first-payment", { directory, env });
  const seconds = ((performance.now() - started) / 1_000).toFixed(0);
  const judgements = await health(suite, { directory, env });
  await follow("operations/install.md#taking-it-away", { directory, env });
  return [`${/^pacs\.002.*/m.exec(said)} after ${seconds} s`, ...judgements].join("\n        ");
}

/** Argo CD's judgement of the swarm while it is healthy, without a quorum, and hibernating. */
async function health({ kubectl, send }: Suite, terminal: Terminal): Promise<readonly string[]> {
  await kubectl(["create", "namespace", "argocd"]);
  await kubectl(["create", "configmap", "argocd-cm", "-n", "argocd"]);
  await follow("operations/gitops.md#health", terminal);
  const { data } = bodyOf(await send("GET", pathOf(configMaps, "argocd", "argocd-cm")));
  const judge = openArgo(isRecord(data) ? data : {});
  const said: string[] = [];
  const becomes = (word: string) =>
    reached(`Argo CD says ${word}`, 120_000, async () => {
      const verdict = judge(bodyOf(await send("GET", pathOf(validatorSwarms, namespace, swarm))));
      if (verdict.startsWith(word)) said.push(`Argo CD: ${verdict}`);
      return verdict.startsWith(word);
    });

  await becomes("Healthy");
  const nodes = (await kubectl(["get", "nodes", "-o", "name"])).trim().split("\n");
  await kubectl(["cordon", ...nodes]);
  await kubectl(["delete", "pods", "-n", namespace, "-l", "app.kubernetes.io/component=validator", "--wait=false"]);
  await becomes("Degraded");
  await kubectl(["uncordon", ...nodes]);
  await becomes("Healthy");
  await kubectl(["patch", "-n", namespace, `vsw/${swarm}`, "--type=merge", "-p", '{"spec":{"hibernate":true}}']);
  await becomes("Suspended");
  await kubectl(["delete", "namespace", "argocd"]);
  return said;
}
