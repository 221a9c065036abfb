/** The shipped rules and scrape configuration with shorter times, for a suite. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { scrapeConfigs } from "../../../tools/monitoring/scrape-config.ts";

const rulesFile = join(import.meta.dirname, "../../../tools/monitoring/prometheus/rules.yaml");
/** Seconds instead of minutes, but longer than a seat's restart on a busy machine. */
const forSeconds: Readonly<Record<string, number>> = {
  SwarmNotSettling: 10,
  SwarmOneFailureFromStopping: 40,
};
const defaultForSeconds = 45;
const window = "[20s]";

interface Rule {
  readonly alert?: string;
  readonly expr: string;
  readonly for?: string;
}

/** Rates look back over 20 s, and alerts wait for seconds. Everything else is as shipped. */
export function loadAcceleratedRules(): object {
  const { groups } = parse(readFileSync(rulesFile, "utf8")) as { groups: readonly { name: string; rules: Rule[] }[] };
  return {
    groups: groups.map(({ name, rules }) => ({
      name,
      rules: rules.map((rule) => ({
        ...rule,
        expr: rule.expr.replaceAll(/\[\d+m\]/g, window),
        ...(rule.for === undefined ? {} : { for: `${forSeconds[rule.alert ?? ""] ?? defaultForSeconds}s` }),
      })),
    })),
  };
}

export interface Addresses {
  /** Kubeconfig of the API server that lists the pods. */
  readonly kubeconfig: string;
  /** Address of the operator, which is not a pod in the devnet. */
  readonly operator: string;
  readonly pager: string;
}

/** The shipped scrape jobs, for a Prometheus outside the cluster. */
export const buildScrapeJobs = (kubeconfig: string) =>
  scrapeConfigs.map((job) => ({
    ...job,
    kubernetes_sd_configs: job.kubernetes_sd_configs.map((each) => ({ ...each, kubeconfig_file: kubeconfig })),
  }));

export function buildPrometheusConfig({ kubeconfig, operator, pager }: Addresses): object {
  return {
    global: { scrape_interval: "1s", evaluation_interval: "1s" },
    scrape_configs: [
      ...buildScrapeJobs(kubeconfig),
      { job_name: "operator", static_configs: [{ targets: [operator] }] },
    ],
    alerting: { alertmanagers: [{ static_configs: [{ targets: [pager] }] }] },
  };
}
