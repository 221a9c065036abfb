/**
 * Smoke runs of programs that normally take minutes or need other options. Each does real work and fails when the
 * program is broken. documented-commands.test.ts compares the documented options with these.
 */
export const smokeCommands: Readonly<Record<string, string>> = {
  image: "npm run image",
  generate: "npm run generate",
  format: "npm run format",
  coverage: `
npx vitest run --coverage lib/async --coverage.include='lib/async/*.ts'
grep -q '^LH:[1-9]' .cache/coverage/lcov.info`,
  simulate: `
npm run simulate -- --seeds 1 --from 5000 --workers 1 --strategy twins --strategy equivocating-leader --members 7
npm run simulate -- --large --seed 4
npm run simulate -- --minutes 0.01
npm run simulate -- --adversary --minutes 0.01 --layout faulty-primary
npm run simulate -- --seed 42 --everything --with theft,restore --without all`,
  explore: "npm run explore -- --scenario repair --max-states 500 --walks 1",
  "a devnet with shards": "npm start -- --shards 2 --once",
};

/** Commands for the swarm of `npm start`, after README.md's. */
export const quickstartCommands = `
# The README says that a second submission pays nothing. Stockholm began with 150 million.
npx swarm submit --today manifests/samples/first-payment.xml | grep "^pacs.002 ACSC"
npx swarm balance QSWDSESSXXX | grep -E "EUR +151,"
npx swarm --version
npx swarm bank check --today manifests/samples/pacs.008.001.02.xml
npx swarm submit --today manifests/samples/camt.056.xml
npx swarm bank payments FIRST-PAYMENT --as QSWADEFFXXX | grep "open, due"
npx swarm submit --today manifests/samples/camt.029.xml
npx swarm submit --today manifests/samples/pacs.004.xml
npx swarm bank payments FIRST-PAYMENT --as QSWADEFFXXX | grep "return"
npx swarm status quickstart | grep "tolerates 1 of 4 validators"
npx swarm scale quickstart --replicas 7 --wait
npx swarm explain quickstart
npx swarm report quickstart | grep "^Wrote quickstart-report-"
npx swarm chain verify quickstart
npx swarm proof anchor create anchor.json
npx swarm proof anchor update anchor.json
npx swarm proof refresh proof.bin --anchor anchor.json
# The chain does not know the trails of validators yet that joined a moment ago.
until npx swarm audit verify; do sleep 1; done
npx swarm audit show --view 5
npx swarm completion bash | bash -n
npx kubectl-swarm logs quickstart-eu-west-0 --tail 1 --kubeconfig .swarm/kubeconfig
npx kubectl_complete-swarm status --kubeconfig .swarm/kubeconfig "" | grep quickstart
npx swarm scale quickstart --replicas 4 --wait
npx swarm apply -f manifests/quickstart.yaml
npx swarm delete quickstart --wait`;
