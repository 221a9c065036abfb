/** Provenance of a release: an in-toto Statement with SLSA provenance v1, without dates (docs/operations/releases.md). */
import packageJson from "../../package.json" with { type: "json" };

interface Component {
  readonly purl?: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
}

export interface ProvenanceInput {
  /** Git commit. */
  readonly commit: string;
  /** SHA-256 of each file by name, hexadecimal. */
  readonly subjects: Readonly<Record<string, string>>;
  /** Bill of materials of the image, CycloneDX. */
  readonly bill: Uint8Array;
}

const type = "https://validatorswarm.io/release/v1";

export function buildProvenance({ commit, subjects, bill }: ProvenanceInput): Uint8Array {
  const { components }: { readonly components: readonly Component[] } = JSON.parse(Buffer.from(bill).toString());
  // npm packages are pinned by package-lock.json in the commit; Node and the machine's libraries are not.
  const machine = components.filter(({ purl }) => purl !== undefined && !purl.startsWith("pkg:npm/"));
  const statement = {
    _type: "https://in-toto.io/Statement/v1",
    subject: Object.entries(subjects).map(([name, sha256]) => ({ name, digest: { sha256 } })),
    predicateType: "https://slsa.dev/provenance/v1",
    predicate: {
      buildDefinition: {
        buildType: type,
        externalParameters: { command: "npm run release", version: packageJson.version },
        resolvedDependencies: [{ name: "source", digest: { gitCommit: commit } }, ...machine.map(toResourceDescriptor)],
      },
      runDetails: { builder: { id: `${type}/signer` } },
    },
  };
  return Buffer.from(`${JSON.stringify(statement, undefined, 2)}\n`);
}

function toResourceDescriptor({ purl: uri, hashes = [] }: Component) {
  const sha256 = hashes.find(({ alg }) => alg === "SHA-256")?.content;
  return sha256 === undefined ? { uri } : { uri, digest: { sha256 } };
}
