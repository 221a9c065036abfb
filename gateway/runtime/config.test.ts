import { expect, test } from "vitest";
import { parseConfig } from "../../lib/service/config.ts";
import { UsageError } from "../../lib/service/exit.ts";
import { gatewayProgram, overridePorts } from "./config.ts";

const good = {
  listen: { port: 8443 },
  validators: [{ seat: "a", url: "http://127.0.0.1:7000" }],
  institutions: [{ bic: "QSWADEFF", keyFile: "key" }],
};

test("the environment overrides ports, and an invalid variable is named", () => {
  const read = parseConfig(gatewayProgram, { ...good, metrics: { port: 9090 } });
  expect(overridePorts(read, { PORT_METRICS: "7" })).toMatchObject({
    listen: { port: 8443 },
    metrics: { port: 7 },
  });
  for (const PORT_CLIENTS of ["", "http", "65536"])
    expect(() => overridePorts(read, { PORT_CLIENTS })).toThrow("PORT_CLIENTS");
});

test("a bank whose BIC begins with digits is served like any other", () => {
  const institutions = [{ bic: "E097AEXX", keyFile: "key" }];
  expect(parseConfig(gatewayProgram, { ...good, institutions })).toMatchObject({
    institutions: [{ bic: "E097AEXXXXX" }],
  });
});

test("defaults are filled in, an eight-letter BIC is its head office", () => {
  expect(parseConfig(gatewayProgram, good)).toMatchObject({
    listen: { host: "127.0.0.1" },
    institutions: [{ bic: "QSWADEFFXXX" }],
    allowInsecureInstitutionHeader: false,
    limits: { maxFileBytes: 67_108_864 },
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
  expect(() => parseConfig(gatewayProgram, value)).toThrow(UsageError);
});
