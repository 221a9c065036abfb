/** The three programs that judge a swarm by its status: Helm, kstatus's library and Argo CD's health check. */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { runProcess } from "../../../lib/testing/run-process.ts";
import type { JsonRecord } from "../../../operator/kube/object-types-and-accessors.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { root } from "../../../tools/image/bundle.ts";
import { createArgoHealthCheck } from "../argo-cd-health-checks.ts";

/** What kstatus and Argo CD call each state. */
export const verdicts = {
  current: "Current/Healthy",
  inProgress: "InProgress/Progressing",
  failed: "Failed/Degraded",
  suspended: "Current/Suspended",
} as const;

export interface Judgement {
  /** One of `verdicts`, if the two agree. */
  readonly verdict: string;
  /** Argo CD's. */
  readonly message: string;
}

/** Installs the programs, and returns a function that judges objects by kstatus and by the shipped check. */
export function createJudge(): (objects: readonly JsonRecord[]) => readonly Judgement[] {
  const kstatus = install("kstatus");
  const argo = createArgoHealthCheck(parse(readFileSync(join(root, "manifests/argo-cd/health.yaml"), "utf8")).data);
  return (objects) => {
    const input = objects.map((each) => JSON.stringify(each)).join("\n");
    const lines = execFileSync(kstatus, { input, encoding: "utf8" }).split("\n");
    return objects.map((object, i) => {
      const [health, ...message] = argo(object).split(": ");
      return { verdict: `${lines[i]?.split(":")[0]}/${health}`, message: message.join(": ") };
    });
  };
}

/** Returns a function that releases a chart of one object with `--wait`, and resolves with Helm's error; "" for none. */
export function createHelmRelease(directory: string, kubeconfig: string) {
  const helm = install("helm");
  const chart = join(directory, "chart");
  mkdirSync(join(chart, "templates"), { recursive: true });
  writeFileSync(join(chart, "Chart.yaml"), "apiVersion: v2\nname: app\nversion: 1.0.0\n");
  return async (object: JsonRecord, timeoutSeconds: number): Promise<string> => {
    writeFileSync(join(chart, "templates/object.yaml"), JSON.stringify(object));
    const args = ["upgrade", "--install", "app", chart, "--wait", `--timeout=${timeoutSeconds}s`];
    const env = { HOME: directory, KUBECONFIG: kubeconfig };
    const { code, stderr } = await runProcess(helm, args, { env, timeout: (timeoutSeconds + 120) * 1_000 });
    return code === 0 ? "" : stderr.trim() || `exit code ${code}`;
  };
}
