/** The names by which the command line selects scenarios, loads and programs. The figures' tables have a row for each. */

/** In the order in which they run. */
export const loadNames = ["grpc", "post", "file", "lone"] as const;

export const programs = ["gateway", "validator", "archiver"] as const;

export const scenarioNames = [
  "post",
  "post-http2",
  "grpc",
  "light",
  "alone",
  "alone-of-8",
  "idle",
  "files",
  "instant",
  "screening",
  "second-keys",
  "exports",
  "sites",
  "production",
  "production-grpc",
] as const;
export type ScenarioName = (typeof scenarioNames)[number];
