/** Runs the health checks for Argo CD on the swarm's object. */
import { execFileSync } from "node:child_process";
import { isRecord, type JsonRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { install } from "../../testkit/programs/programs.ts";

/** Libraries that Argo CD does not offer: it provides only Lua's basic functions and tables. */
const disabledGlobals = [
  "string",
  "math",
  "io",
  "os",
  "debug",
  "package",
  "coroutine",
  "require",
  "dofile",
  "loadfile",
];

/**
 * Evaluates the checks of the ConfigMap `argocd-cm` for an object; the result has the form `Healthy: why`. Throws Lua's
 * error when a check fails, where Argo CD would say Unknown.
 */
export function createArgoHealthCheck(checks: JsonRecord): (object: JsonRecord) => string {
  install("lua");
  return (object) => {
    const script = `${disabledGlobals.map((name) => `${name} = nil`).join("; ")}
obj = ${toLuaLiteral(object)}
local health = (function()
${textAt(checks, `resource.customizations.health.validatorswarm.io_${textAt(object, "kind")}`)}
end)()
print(health.status .. ": " .. tostring(health.message))`;
    return execFileSync("lua5.1", ["-"], { input: script, encoding: "utf8" }).trim();
  };
}

/** A JSON value in Lua's syntax. */
function toLuaLiteral(value: unknown): string {
  if (Array.isArray(value)) return `{${value.map(toLuaLiteral).join(", ")}}`;
  if (isRecord(value)) {
    const fields = Object.entries(value).map(([name, each]) => `[${toLuaLiteral(name)}] = ${toLuaLiteral(each)}`);
    return `{${fields.join(", ")}}`;
  }
  if (value === null) return "nil";
  if (typeof value !== "string") return String(value);
  return `"${[...Buffer.from(value)].map((byte) => `\\${String(byte).padStart(3, "0")}`).join("")}"`;
}
