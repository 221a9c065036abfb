/** The scenarios of the figure `documents`. */
import type { Setup } from "./manifests.ts";

export interface Scenario {
  readonly setup: Setup;
  readonly transport: "http" | "grpc";
  /** Documents in flight, of all banks together. */
  readonly window: number;
  /** Whether the other build runs it too. */
  readonly isCompared: boolean;
}

export const scenarios = {
  post: { setup: "quickstart", transport: "http", window: 800, isCompared: true },
  grpc: { setup: "quickstart", transport: "grpc", window: 3_000, isCompared: false },
  production: { setup: "production", transport: "http", window: 800, isCompared: true },
  "production-grpc": { setup: "production", transport: "grpc", window: 3_000, isCompared: false },
  replica: { setup: "replicated", transport: "http", window: 800, isCompared: false },
} as const satisfies Record<string, Scenario>;

export type ScenarioName = keyof typeof scenarios;
