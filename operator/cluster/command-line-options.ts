/** The operator's command line; every option can also be an environment variable. */
import { hostname } from "node:os";
import { Command, InvalidArgumentError, Option } from "commander";
import type { Address } from "../../lib/net/listen-host.ts";
import { parseFlags } from "../../lib/service/arguments.ts";
import { UsageError } from "../../lib/service/exit.ts";
import { logLevels } from "../../lib/service/log.ts";
import type { TlsFiles } from "../../lib/service/tls-files.ts";
import { type ApiServerConfig, configOf, selectFromFiles, selectServiceAccount } from "../kube/kube-config.ts";
import { KubeconfigError } from "../kube/kubeconfig/files.ts";
import { parseScope, type Scope } from "../kube/namespace-scope.ts";
import { operatorName } from "../objects/names.ts";
import { defaultExtensionsImage } from "./default-extensions-image.ts";

export interface OperatorSettings {
  readonly scope: Scope;
  /** Namespace of the operator itself. */
  readonly namespace: string;
  readonly lease: { readonly namespace: string; readonly name: string };
  readonly image: string;
  readonly extensionsImage: string;
  readonly bankEndpoints: readonly string[];
  /** Addresses that serve probes and metrics; equal ones are listed once. */
  readonly addresses: readonly Address[];
  readonly logLevel: string;
  readonly config: ApiServerConfig;
  readonly credentials: TlsFiles | undefined;
  /** Name of this pod, shown in the Lease. */
  readonly podName: string;
}

interface Flags {
  readonly namespace: readonly string[];
  readonly leaseNamespace?: string;
  readonly leaseName: string;
  readonly image: string;
  readonly extensionsImage: string;
  readonly bankEndpoints?: string;
  readonly healthAddress: Address;
  readonly metricsAddress?: Address;
  readonly logLevel: string;
  readonly kubeconfig?: string;
  readonly validatorCa?: string;
  readonly validatorCert?: string;
  readonly validatorKey?: string;
}

/** Defines the options for commander; the documentation is generated from them too. */
export function operatorCommand(): Command {
  const option = (flags: string, description: string, variable: string) => new Option(flags, description).env(variable);
  const options = [
    option("--namespace <name>", "namespace to watch; may be repeated, or a list with commas", "SWARM_NAMESPACES")
      .argParser(parseNamespaces)
      .default([], "all namespaces"),
    option("--lease-namespace <name>", "namespace of the Lease; default: the pod's own", "POD_NAMESPACE"),
    option("--lease-name <name>", "name of the Lease that the leader holds", "SWARM_LEASE_NAME").default(operatorName),
    option(
      "--image <image>",
      "image of validators and gateways whose spec names none",
      "SWARM_IMAGE",
    ).makeOptionMandatory(),
    option(
      "--extensions-image <image>",
      "image of new exports and agents whose spec names none",
      "SWARM_EXTENSIONS_IMAGE",
    ).default(defaultExtensionsImage),
    option(
      "--bank-endpoints <entries>",
      "where gateways may fetch revocation lists: the entries of editorPolicy.bankEndpoints, with spaces between them; default: nowhere",
      "SWARM_BANK_ENDPOINTS",
    ),
    option("--health-address <host:port>", "address of /healthz, /readyz and /metrics", "SWARM_HEALTH_ADDRESS")
      .argParser(parseAddress)
      .default({ host: "::", port: 8081 }, "[::]:8081"),
    option(
      "--metrics-address <host:port>",
      "second address of /metrics, only for Prometheus",
      "SWARM_METRICS_ADDRESS",
    ).argParser(parseAddress),
    option("--log-level <level>", "lowest level that is written to standard output", "SWARM_LOG_LEVEL")
      .choices(logLevels)
      .default("info"),
    option(
      "--kubeconfig <file>",
      "kubeconfig with the API server and credentials; default: the pod's service account",
      "KUBECONFIG",
    ),
    option(
      "--validator-ca <file>",
      "PEM file with the authority that issues validators' certificates; default: the operator's own. All three files are reread when they change",
      "SWARM_VALIDATOR_CA",
    ),
    option(
      "--validator-cert <file>",
      "PEM file with the certificate that the operator shows to validators",
      "SWARM_VALIDATOR_CERT",
    ),
    option("--validator-key <file>", "PEM file with the private key of that certificate", "SWARM_VALIDATOR_KEY"),
  ];
  const command = new Command("operator").description(
    "Runs swarms of validators: reconciles the ValidatorSwarm objects of a cluster until SIGTERM.",
  );
  for (const each of options) command.addOption(each);
  return command;
}

/** Parses `args` without the program's name. Throws as `parseFlags` does, also for options that cannot be used. */
export function parseOptions(args: readonly string[], env: NodeJS.ProcessEnv): OperatorSettings {
  const flags = parseFlags<Flags>(operatorCommand(), args);
  const scope = parseScope(flags.namespace.join(","));
  if (scope.kind === "invalid") throw new UsageError(`--namespace: ${scope.message}`);
  const { config, namespace } = findApiServer(flags.kubeconfig, env);
  const { healthAddress, metricsAddress = healthAddress } = flags;
  const same = healthAddress.host === metricsAddress.host && healthAddress.port === metricsAddress.port;
  return {
    scope,
    namespace,
    lease: { namespace: flags.leaseNamespace ?? namespace, name: flags.leaseName },
    image: flags.image,
    extensionsImage: flags.extensionsImage,
    bankEndpoints: flags.bankEndpoints?.match(/\S+/g) ?? [],
    addresses: same ? [healthAddress] : [healthAddress, metricsAddress],
    logLevel: flags.logLevel,
    config,
    credentials: credentialsOf(flags),
    podName: env["POD_NAME"] ?? hostname(),
  };
}

/** A person's own kubeconfig is never used implicitly by a program that changes clusters. */
function findApiServer(file: string | undefined, env: NodeJS.ProcessEnv) {
  try {
    const account = selectServiceAccount(env);
    const selection = file ? selectFromFiles([file]) : account;
    if (!selection)
      throw new UsageError(
        file
          ? `--kubeconfig ${file} names no current cluster.`
          : "This is no pod with a service account's token: name the cluster with --kubeconfig FILE.",
      );
    const namespace = env["POD_NAMESPACE"] || selection.namespace || account?.namespace || "default";
    return { config: configOf(selection, env), namespace };
  } catch (error) {
    throw error instanceof KubeconfigError ? new UsageError(error.message) : error;
  }
}

function credentialsOf({ validatorCa, validatorCert, validatorKey }: Flags): TlsFiles | undefined {
  if (validatorCa === undefined && validatorCert === undefined && validatorKey === undefined) return undefined;
  if (validatorCa === undefined || validatorCert === undefined || validatorKey === undefined)
    throw new UsageError("--validator-ca, --validator-cert and --validator-key go together: give all three or none.");
  return { ca: validatorCa, cert: validatorCert, key: validatorKey };
}

function parseNamespaces(value: string, previous: readonly string[]): readonly string[] {
  const names = value.split(",");
  const wrong = parseScope(value);
  if (wrong.kind === "invalid") throw new InvalidArgumentError(`${wrong.message}.`);
  return [...previous, ...names];
}

/** Parses `host:port`, with IPv6 addresses in brackets; without a host it means every address. */
function parseAddress(value: string): Address {
  const [, bracketed, plain, port] = /^(?:\[([0-9a-fA-F:.]+)\]|([^:[\]]*)):(\d{1,5})$/.exec(value) ?? [];
  if (port === undefined || Number(port) > 65_535)
    throw new InvalidArgumentError("Write host:port, such as 0.0.0.0:8081 or [::]:8081.");
  return { host: bracketed ?? (plain || "::"), port: Number(port) };
}
