/** Runs a real Prometheus on this machine and queries it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { z } from "zod";
import { install } from "../../../testkit/programs/programs.ts";
import { eventually } from "../../../testkit/wait.ts";

const startTimeoutMs = 20_000;

export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** In ms; the ends since the Unix epoch. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
  readonly stepMs: number;
}

export interface History {
  readonly labels: Series["labels"];
  readonly samples: readonly { readonly at: number; readonly value: number }[];
}

export interface Prometheus {
  /** Runs an instant query. Throws Prometheus' error message. */
  readonly query: (expr: string) => Promise<readonly Series[]>;
  readonly queryRange: (expr: string, range: TimeRange) => Promise<readonly History[]>;
  /** Names of the targets whose last scrape failed, with the reasons. */
  readonly scrapeErrors: () => Promise<readonly string[]>;
  readonly close: () => Promise<void>;
}

export interface PrometheusOptions {
  /** Directory for data, configuration and log. */
  readonly directory: string;
  /** Port on 127.0.0.1. */
  readonly port: number;
  /** `config` and `rules` have the structure of their files. */
  readonly config: object;
  readonly rules: object;
}

const metric = z.record(z.string(), z.string());
const sample = z.tuple([z.number(), z.string()]);
const vectorSchema = z.object({ data: z.object({ result: z.array(z.object({ metric, value: sample })) }) });
const matrixSchema = z.object({ data: z.object({ result: z.array(z.object({ metric, values: z.array(sample) })) }) });
const targetsSchema = z.object({
  data: z.object({
    activeTargets: z.array(z.object({ scrapeUrl: z.string(), health: z.string(), lastError: z.string() })),
  }),
});

/** Resolves when Prometheus answers queries. */
export async function startPrometheus(options: PrometheusOptions): Promise<Prometheus> {
  const { directory, port, config, rules } = options;
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "rules.yaml"), stringify(rules));
  writeFileSync(join(directory, "prometheus.yaml"), stringify({ ...config, rule_files: ["rules.yaml"] }));
  const log = openSync(join(directory, "prometheus.log"), "a");
  const child = spawn(
    install("prometheus"),
    [
      `--config.file=${join(directory, "prometheus.yaml")}`,
      `--storage.tsdb.path=${join(directory, "data")}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    { cwd: directory, stdio: ["ignore", log, log] },
  );
  closeSync(log);
  const url = `http://127.0.0.1:${port}`;
  const callApi = async (path: string, body?: URLSearchParams): Promise<unknown> => {
    const response = await fetch(`${url}/api/v1/${path}`, body ? { method: "POST", body } : {});
    if (!response.ok) throw new Error(`${path} ${body?.get("query") ?? ""}: ${await response.text()}`);
    return response.json();
  };
  await eventually(() => callApi("targets"), startTimeoutMs);
  return {
    async query(expr) {
      const { data } = vectorSchema.parse(await callApi("query", new URLSearchParams({ query: expr })));
      return data.result.map(({ metric, value: [, text] }) => ({ labels: metric, value: Number(text) }));
    },
    async queryRange(query, { from, to, stepMs }) {
      const range = { start: `${from / 1_000}`, end: `${to / 1_000}`, step: `${stepMs}ms` };
      const { data } = matrixSchema.parse(await callApi("query_range", new URLSearchParams({ query, ...range })));
      return data.result.map(({ metric, values }) => ({
        labels: metric,
        samples: values.map(([seconds, text]) => ({ at: Math.round(seconds * 1_000), value: Number(text) })),
      }));
    },
    async scrapeErrors() {
      const { data } = targetsSchema.parse(await callApi("targets?state=active"));
      return data.activeTargets.flatMap(({ scrapeUrl, health, lastError }) =>
        health === "up" ? [] : [`${scrapeUrl} ${health} ${lastError}`],
      );
    },
    async close() {
      if (child.exitCode !== null || child.signalCode !== null) return;
      child.kill();
      await once(child, "exit");
    },
  };
}
