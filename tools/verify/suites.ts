/** Every suite of the project, in the order in which they run. */

export interface Suite {
  readonly name: string;
  /** Arguments for `npm`. */
  readonly npm: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Duration on the reference machine (lib/testing/cpu-speed-clock.ts) without other load. */
  readonly minutes: number;
  /** The suite only computes and measures no time: it runs beside the others, at the lowest priority. */
  readonly computes?: true;
  /** The suite runs third-party programs, which the suite `programs` builds. */
  readonly needsPrograms?: true;
}

const script = (name: string, ...args: string[]) => ["run", name, ...(args.length > 0 ? ["--", ...args] : [])];

/** The newest Kubernetes that can be built, which the first suite that uses it builds. */
const newest = { KUBERNETES: "newest" };

/** The gate's suites need only npm, and do not wait for `programs`. */
const npmOnly: readonly Suite[] = [
  { name: "test", npm: ["test"], minutes: 6 },
  { name: "slow", npm: script("test:slow"), minutes: 8 },
  { name: "start", npm: ["start", "--", "--once"], minutes: 0.2 },
  { name: "crashes", npm: script("e2e:crashes"), minutes: 2 },
];

/** Today's date, such as 20261230, unless given. The gate keeps the default seed (lib/testing/property-seed.ts). */
const dailySeed = { SEED: process.env["SEED"] ?? new Date().toISOString().slice(0, 10).replaceAll("-", "") };

export const allSuites: readonly Suite[] = [
  ...npmOnly.map((suite) => ({ ...suite, env: dailySeed })),
  { name: "console", npm: script("e2e:console"), minutes: 1 },
  { name: "banks", npm: script("e2e:banks"), minutes: 3 },
  { name: "chaos", npm: script("e2e:chaos"), minutes: 2 },
  { name: "commands", npm: script("e2e:commands"), minutes: 3 },
  { name: "operator", npm: script("e2e:operator"), minutes: 3 },
  // Not part of the gate: a vulnerability that became known today is not the change's fault.
  { name: "audit", npm: script("audit"), minutes: 0.1 },
  { name: "xml-fuzz", npm: script("e2e:xml-fuzz"), minutes: 3 },
  { name: "keys", npm: script("e2e:keys"), minutes: 0.7 },
  { name: "audit-trail", npm: script("e2e:audit-trail"), minutes: 9 },
  { name: "gateways", npm: script("e2e:gateways"), minutes: 0.6 },
  { name: "gateway-soak", npm: script("e2e:gateway-soak"), minutes: 8 },
  { name: "bundles", npm: script("e2e:bundles"), minutes: 2 },
  { name: "samples", npm: script("e2e:samples"), minutes: 2 },
  { name: "schemes", npm: script("e2e:schemes"), minutes: 10 },
  { name: "exports", npm: script("e2e:exports"), minutes: 15 },
  { name: "scale", npm: script("e2e:scale"), minutes: 5 },
  { name: "post-quantum", npm: script("e2e:post-quantum"), minutes: 6 },
  { name: "netting", npm: script("e2e:netting"), minutes: 10 },
  { name: "sites", npm: script("e2e:sites"), minutes: 5 },
  { name: "webhooks", npm: script("e2e:webhooks"), minutes: 1 },
  { name: "idempotency", npm: script("e2e:idempotency"), minutes: 6 },
  { name: "attacks", npm: script("e2e:attacks"), minutes: 9 },
  { name: "consortium", npm: script("e2e:consortium"), minutes: 30 },
  { name: "grpc-clients", npm: script("e2e:grpc-clients"), minutes: 1 },
  { name: "stores", npm: script("e2e:stores"), minutes: 5, needsPrograms: true },
  { name: "age", npm: script("e2e:age"), minutes: 8, needsPrograms: true },
  { name: "rollouts", npm: script("e2e:rollouts"), minutes: 14, needsPrograms: true },
  { name: "kubernetes", npm: script("e2e"), minutes: 20, needsPrograms: true },
  { name: "first-payment", npm: script("e2e:first-payment"), minutes: 4, needsPrograms: true },
  { name: "api", npm: script("e2e:api"), minutes: 4, needsPrograms: true },
  { name: "install", npm: script("e2e:install"), minutes: 3, needsPrograms: true },
  { name: "api-newest", npm: script("e2e:api"), env: newest, minutes: 14, needsPrograms: true },
  { name: "install-newest", npm: script("e2e:install"), env: newest, minutes: 3, needsPrograms: true },
  { name: "monitoring", npm: script("e2e:monitoring"), minutes: 4, needsPrograms: true },
  { name: "schemas", npm: script("e2e:schemas"), minutes: 2, computes: true },
  { name: "verifier", npm: script("e2e:verifier"), minutes: 0.5, computes: true },
  { name: "programs", npm: ["exec", "--", "node", "testkit/programs/main.ts"], minutes: 8, computes: true },
  { name: "simulate", npm: script("simulate", "--seeds", "200"), minutes: 2, computes: true },
  // Not `computes`: its handshakes and pings time out at the lowest priority.
  { name: "fuzz", npm: ["test", "--", "fuzz", "malicious-peers"], env: { FUZZ_FRAMES: "100000" }, minutes: 3 },
  {
    name: "large-files",
    npm: ["test", "--", "gateway/runtime/fair-cpu-scheduler"],
    env: { LARGEST_FILE: "66000000" },
    minutes: 3,
  },
  { name: "specs", npm: script("specs"), minutes: 8, computes: true },
  { name: "simulate-large", npm: script("simulate", "--large", "--seeds", "300"), minutes: 6, computes: true },
  { name: "simulate-mutants", npm: script("simulate", "--mutants"), minutes: 8, computes: true },
  { name: "explore-mutants", npm: script("explore", "--mutants"), minutes: 4, computes: true },
  { name: "explore", npm: script("explore"), minutes: 40, computes: true },
];

/** The slow tests of `cli/`, `e2e/` and `operator/api/` would take the gate beyond 20 minutes. */
const slowInGate = { name: "slow", npm: script("test:slow", "--exclude", "{cli,e2e,operator/api}/**"), minutes: 5 };

/** The suites that found the most bugs per minute, among those that need only npm. */
export const gateSuites: readonly Suite[] = [
  ...npmOnly.map((suite) => (suite.name === "slow" ? slowInGate : suite)),
  { name: "simulate", npm: script("simulate", "--seeds", "10"), minutes: 0.5, computes: true },
];
