/** The options that only the figure `documents` has. */
import { type ScenarioName, scenarios } from "./scenarios.ts";

export interface DocumentsOptions {
  readonly scenarios: readonly ScenarioName[];
  /** Documents in flight, instead of each scenario's number. */
  readonly window: number | undefined;
  /** The SVG file of a sweep, which runs instead of the comparison. */
  readonly sweep: string | undefined;
}

type Arguments = Partial<
  Record<"figure" | "scenario" | "window" | "sweep" | "peer" | "write" | "profile", string | undefined>
>;

/** Returns the options, or why they are wrong. */
export function parseDocumentsOptions(values: Arguments): DocumentsOptions | string {
  const { figure, scenario, sweep, peer, write, profile } = values;
  if (figure !== "documents" && figure?.includes("documents")) return "--figure documents runs without other figures";
  if (figure !== "documents" && (scenario ?? sweep) !== undefined)
    return "--scenario and --sweep need --figure documents";
  if (sweep !== undefined && (peer ?? write ?? profile) !== undefined)
    return "--sweep excludes --peer, --write and --profile";
  const names = (scenario ?? (sweep === undefined ? "post,grpc,production,replica" : "post,grpc")).split(",");
  if (!names.every((name): name is ScenarioName => Object.hasOwn(scenarios, name)))
    return `--scenario takes ${Object.keys(scenarios).join(", ")}`;
  const window = values.window === undefined ? undefined : Number(values.window);
  if (window !== undefined && !(Number.isInteger(window) && window > 0)) return "--window is a whole number from 1 on";
  return { scenarios: names, window, sweep };
}
