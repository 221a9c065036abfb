/** The scenarios of the figure `documents`: one load, over a transport, on a variant of the swarm. */

import type { ScenarioName } from "../names.ts";
import type { Load, Round } from "./round.ts";

export type VariantName = "quickstart" | "eight" | "screening" | "second-keys" | "exports" | "sites" | "production";

export interface Scenario {
  readonly variant: VariantName;
  /** `instant` is gRPC with payments that the creditor's bank decides. */
  readonly transport: "http" | "http2" | "grpc" | "instant";
  /** Every build gets the same. A larger window gives larger blocks and more latency. */
  readonly load: Load;
  /** What the scenario is for. Default: its rate. */
  readonly compared?: readonly (keyof Round)[];
  /** It is measured so many times as long as others, because little happens in it. */
  readonly stretch?: number;
}

const saturated = (window: number, payments = 1): Load => ({ kind: "closed", window, payments });

const alone = { transport: "grpc", load: { kind: "alone" }, compared: ["p50", "validators"], stretch: 2 } as const;

export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  post: { variant: "quickstart", transport: "http", load: saturated(1_400) },
  "post-http2": { variant: "quickstart", transport: "http2", load: saturated(1_400) },
  grpc: { variant: "quickstart", transport: "grpc", load: saturated(3_000), compared: ["rate", "gateways"] },
  light: { variant: "quickstart", transport: "grpc", load: { kind: "open", rate: 100 }, compared: ["cores"] },
  alone: { variant: "quickstart", ...alone },
  "alone-of-8": { variant: "eight", ...alone },
  idle: { variant: "quickstart", transport: "grpc", load: { kind: "idle" }, compared: ["cores"], stretch: 2 },
  files: { variant: "quickstart", transport: "http", load: saturated(4, 1_000) },
  // A payment that times out fails the run, so this window has to drain well within the scheme's ten seconds.
  instant: { variant: "quickstart", transport: "instant", load: saturated(400) },
  screening: { variant: "screening", transport: "http", load: saturated(1_400) },
  "second-keys": { variant: "second-keys", transport: "http", load: saturated(1_400) },
  exports: { variant: "exports", transport: "http", load: saturated(1_400) },
  sites: { variant: "sites", transport: "http", load: saturated(400) },
  production: { variant: "production", transport: "http", load: saturated(2_400) },
  "production-grpc": { variant: "production", transport: "grpc", load: saturated(3_000) },
};
