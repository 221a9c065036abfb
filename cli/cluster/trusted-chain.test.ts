import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { genesisDocument } from "../../operator/observe/fork/testing/branches.ts";
import { createHome } from "../testing/run-cli-process.ts";
import { loadGenesisFile } from "./trusted-chain.ts";

test("only the genesis file whose sha256 is the chain id is trusted", () => {
  using home = createHome();
  const load = (text: string) => {
    writeFileSync(join(home.path, "genesis.json"), text);
    return loadGenesisFile(join(home.path, "genesis.json"));
  };
  expect(load(genesisDocument).kind).toBe("trusted");
  for (const text of [`${genesisDocument}\n`, genesisDocument.replace("{", '{"members":[],')])
    expect(load(text)).toMatchObject({ reason: expect.stringContaining("byte for byte") });
});
