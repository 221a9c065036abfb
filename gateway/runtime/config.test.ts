import { expect, test } from "vitest";
import { overridePorts, parseConfig } from "./config.ts";

const good = {
  listen: { port: 8443 },
  validators: [{ seat: "a", url: "http://127.0.0.1:7000" }],
  institutions: [{ bic: "QSWADEFF", keyFile: "key" }],
  dataDir: "data",
};

test("the environment overrides ports, and an invalid variable is named", () => {
  const read = parseConfig({ ...good, metrics: { port: 9090 } });
  if (read.kind === "invalid") throw new Error(read.message);
  expect(overridePorts(read.config, { PORT_METRICS: "7" })).toMatchObject({
    config: { listen: { port: 8443 }, metrics: { port: 7 } },
  });
  for (const PORT_CLIENTS of ["", "http", "65536"])
    expect(overridePorts(read.config, { PORT_CLIENTS })).toHaveProperty(
      "message",
      expect.stringMatching("PORT_CLIENTS"),
    );
});

test("a bank whose BIC begins with digits is served like any other", () => {
  const institutions = [{ bic: "E097AEXX", keyFile: "key" }];
  expect(parseConfig({ ...good, institutions })).toMatchObject({ config: { institutions: [{ bic: "E097AEXXXXX" }] } });
});

test("defaults are filled in, an eight-letter BIC is its head office", () => {
  expect(parseConfig(good)).toMatchObject({
    kind: "ok",
    config: {
      listen: { host: "127.0.0.1" },
      institutions: [{ bic: "QSWADEFFXXX" }],
      allowInsecureInstitutionHeader: false,
      limits: { maxFileBytes: 67_108_864 },
    },
  });
});

test.each([
  ["no validators", { ...good, validators: [] }],
  ["an invalid address", { ...good, validators: [{ seat: "a", url: "127.0.0.1:7000" }] }],
  ["a power of some seats only", { ...good, validators: [{ ...good.validators[0], power: 4 }, ...good.validators] }],
  ["an invalid BIC", { ...good, institutions: [{ bic: "nonsense", keyFile: "key" }] }],
  ["an institution twice", { ...good, institutions: [...good.institutions, { bic: "QSWADEFFXXX", keyFile: "other" }] }],
  ["an unknown field", { ...good, dataDirectory: "x" }],
  ["an invalid port", { ...good, listen: { port: 70_000 } }],
  ["nothing", undefined],
])("%s is refused", (_, value) => {
  expect(parseConfig(value)).toMatchObject({ kind: "invalid", message: expect.stringMatching(/\S/) });
});
