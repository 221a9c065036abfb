#!/usr/bin/env bash
# One would expect: a user with Write on a topic and on a transactional id can produce in a transaction.
# What happens: with @platformatic/kafka 2.15.0 and Kafka 4.4.0 the send fails with CLUSTER_AUTHORIZATION_FAILED. The
# client picks the newest version of AddPartitionsToTxn, and versions from 4 on are for brokers. Without ACLs it works.
# What to do: make the producer use version 3, as below. Do not give the user ClusterAction.
# Source: KIP-890, changes to AddPartitionsToTxn.
# Needs Java 17 and Maven.
set -euo pipefail
folder=$(mktemp -d)
trap 'kill -9 ${broker:-} 2> /dev/null; wait 2> /dev/null; rm -rf "$folder"' EXIT
cd "$folder"
echo '{ "allowScripts": { "node": true } }' > package.json
npm install --silent node@24.21.0 @platformatic/kafka@2.15.0
cat > pom.xml << 'END'
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>0</version>
<dependencies><dependency>
<groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.4.0</version>
</dependency></dependencies></project>
END
mvn -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies -DoutputDirectory=libs
cat > server.properties << 'END'
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:29393
listeners=PLAINTEXT://127.0.0.1:29391,SASL_PLAINTEXT://127.0.0.1:29392,CONTROLLER://127.0.0.1:29393
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
log.dirs=data
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_writer="example";
END
java -cp 'libs/*' kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAZg -c server.properties > log 2>&1
java -Xmx512m -cp 'libs/*' kafka.Kafka server.properties >> log 2>&1 &
broker=$!

node_modules/.bin/node --input-type=module - << 'END'
import assert from "node:assert";
import * as kafka from "@platformatic/kafka";

const common = { clientId: "finding", retries: 120, retryDelay: 500 };
const admin = new kafka.Admin({ ...common, bootstrapBrokers: ["127.0.0.1:29391"] });
const write = {
  ...{ resourceName: "books", resourcePatternType: kafka.ResourcePatternTypes.LITERAL },
  ...{ principal: "User:writer", host: "*" },
  ...{ operation: kafka.AclOperations.WRITE, permissionType: kafka.AclPermissionTypes.ALLOW },
};
const { TOPIC, TRANSACTIONAL_ID } = kafka.ResourceTypes;
await admin.createAcls({ creations: [TOPIC, TRANSACTIONAL_ID].map((resourceType) => ({ ...write, resourceType })) });
await admin.createTopics({ topics: ["books"], partitions: 1, replicas: 1 });

class Version3 extends kafka.Producer {
  [kafka.kGetApi](name, callback) {
    if (name === "AddPartitionsToTxn") callback(null, kafka.addPartitionsToTxnV3.api);
    else super[kafka.kGetApi](name, callback);
  }
}
async function produce(Producer) {
  const transaction = await new Producer({
    ...{ ...common, bootstrapBrokers: ["127.0.0.1:29392"] },
    ...{ idempotent: true, transactionalId: "books", producerId: -1n, producerEpoch: -1 },
    sasl: { mechanism: "PLAIN", username: "writer", password: "example" },
  }).beginTransaction();
  await transaction.send({ messages: [{ topic: "books", value: Buffer.from("1") }] });
  await transaction.commit();
  return "committed";
}
const codeOf = (error) => error.apiId ?? (error.errors ? codeOf(error.errors[0]) : error.message);
const seen = { version3: await produce(Version3).catch(codeOf), default: await produce(kafka.Producer).catch(codeOf) };
console.log("@platformatic/kafka 2.15.0, Kafka 4.4.0:", seen);
assert.deepEqual(seen, { version3: "committed", default: "CLUSTER_AUTHORIZATION_FAILED" });
process.exit(0);
END
