/** The scenarios of the figure `documents`. */
import type { Setup } from "./manifests.ts";

export interface Scenario {
  readonly setup: Setup;
  readonly transport: "http" | "grpc";
  /** Documents in flight, of all banks together. */
  readonly window: number;
  /** The same for the other build; absent if it does not run the scenario. */
  readonly peerWindow?: number;
}

export type ScenarioName = "post" | "grpc" | "production" | "production-grpc" | "replica";

/** A larger window gives larger blocks and more latency. That of `post` is bounded by the target for its p50. */
export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  post: { setup: "quickstart", transport: "http", window: 1_400, peerWindow: 800 },
  grpc: { setup: "quickstart", transport: "grpc", window: 3_000 },
  production: { setup: "production", transport: "http", window: 2_400, peerWindow: 800 },
  "production-grpc": { setup: "production", transport: "grpc", window: 3_000 },
  replica: { setup: "replicated", transport: "http", window: 800 },
};
