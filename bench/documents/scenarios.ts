/** The scenarios of the figure `documents`: one load, over a transport, on a variant of the swarm. */

export type VariantName = "quickstart" | "screening" | "second-keys" | "exports" | "sites" | "production";

interface Scenario {
  readonly variant: VariantName;
  /** `instant` is gRPC with payments that the creditor's bank decides. */
  readonly transport: "http" | "grpc" | "instant";
  /** Documents in flight, of all banks together. More give larger blocks and more latency. */
  readonly window: number;
}

export const scenarios = {
  post: { variant: "quickstart", transport: "http", window: 1_400 },
  grpc: { variant: "quickstart", transport: "grpc", window: 3_000 },
  // A payment that times out fails the run, so this window has to drain well within the scheme's ten seconds.
  instant: { variant: "quickstart", transport: "instant", window: 400 },
  screening: { variant: "screening", transport: "http", window: 1_400 },
  "second-keys": { variant: "second-keys", transport: "http", window: 1_400 },
  exports: { variant: "exports", transport: "http", window: 1_400 },
  sites: { variant: "sites", transport: "http", window: 400 },
  production: { variant: "production", transport: "http", window: 2_400 },
  "production-grpc": { variant: "production", transport: "grpc", window: 3_000 },
} as const satisfies Record<string, Scenario>;

export type ScenarioName = keyof typeof scenarios;

export const scenarioNames = Object.keys(scenarios) as ScenarioName[];
