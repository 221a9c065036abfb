/** Which of the shipped alerts on deadlines fire, as promtool evaluates them on real scrapes. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { install } from "../../../testkit/programs/programs.ts";

const promtool = install("promtool");
const rulesFile = join(import.meta.dirname, "../../../tools/monitoring/prometheus/rules.yaml");

export interface Firing {
  readonly alertname: string;
  readonly kind: string;
  readonly name: string;
  /** Time from now to the expiry that the alert names, days. */
  readonly daysLeft: number;
}

/**
 * `scrapes`: each target's metrics, with the labels that Prometheus adds to them, such as `pod="a"`. They are held for 16
 * minutes from now, since the alerts wait for 15.
 */
export async function firingAlerts(directory: string, scrapes: ReadonlyMap<string, string>): Promise<Firing[]> {
  const input_series = [...scrapes].flatMap(([target, text]) =>
    Array.from(text.matchAll(/^(deadline_timestamp_seconds)\{(.*)\} (\S+)$/gm), ([, metric, labels, value]) => ({
      series: `${metric}{${labels},${target}}`,
      values: `${value}x4`,
    })),
  );
  const expiries = `min by (swarm, kind, party, name) (deadline_timestamp_seconds{stage="expiry"})`;
  const expr = `ALERTS{alertname=~"RenewalDue|ExpiryImminent",alertstate="firing"} * on (swarm, kind, party, name) group_left () ${expiries}`;
  // promtool only compares. It is told to expect nothing, and prints what it has found instead.
  const promql_expr_test = [{ expr, eval_time: "16m", exp_samples: [] }];
  const test = { interval: "4m", start_timestamp: Math.floor(Date.now() / 1_000), input_series, promql_expr_test };
  const file = join(directory, "alerts.test.json");
  writeFileSync(file, JSON.stringify({ rule_files: [rulesFile], evaluation_interval: "4m", tests: [test] }));
  const { code, stdout, stderr } = await runProcess(promtool, ["test", "rules", file]);
  const found = [...(/got: (.*)/.exec(stdout + stderr)?.[1] ?? "").matchAll(/\{(.*?)\} ([\d.E+]+)/gi)];
  assert((code === 0) === (found.length === 0), stdout + stderr);
  return found.map(([, labels = "", expiry]) => {
    const label = (name: string) => new RegExp(`\\b${name}="(.*?)"`).exec(labels)?.[1] ?? "";
    const daysLeft = (Number(expiry) - Date.now() / 1_000) / 86_400;
    return { alertname: label("alertname"), kind: label("kind"), name: label("name"), daysLeft };
  });
}
