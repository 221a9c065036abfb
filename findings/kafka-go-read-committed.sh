#!/usr/bin/env bash
# One would expect: a Reader of kafka-go with `IsolationLevel: kafka.ReadCommitted` returns only committed records.
# What happens: with kafka-go 0.4.51 and Kafka 4.4.0 it also returns those of an aborted transaction, without an error.
# A broker sends them with a list of the aborted transactions, and leaves the filtering to the client. kafka-go reads
# that list and drops it.
# What to do: read transactional topics with another client, such as franz-go below.
# Source: KIP-98, changes to FetchResponse; the comment on ReaderConfig.IsolationLevel in kafka-go.
# Needs Go, Java 17 and Maven.
set -euo pipefail
folder=$(mktemp -d)
trap 'kill -9 ${broker:-} 2> /dev/null; wait 2> /dev/null; rm -rf "$folder"' EXIT
cd "$folder"
cat > main.go << 'END'
package main

import (
	"context"
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	const broker = "127.0.0.1:29394"
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	writer, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.TransactionalID("books"), kgo.AllowAutoTopicCreation())
	check(err)
	for writer.Ping(ctx) != nil && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	for _, value := range []string{"aborted", "committed"} {
		check(writer.BeginTransaction())
		check(writer.ProduceSync(ctx, &kgo.Record{Topic: "books", Value: []byte(value)}).FirstErr())
		check(writer.EndTransaction(ctx, value == "committed"))
	}

	franz, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.ConsumeTopics("books"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	check(err)
	fetches := franz.PollFetches(ctx)
	check(fetches.Err())
	config := kafka.ReaderConfig{Brokers: []string{broker}, Topic: "books", IsolationLevel: kafka.ReadCommitted}
	message, err := kafka.NewReader(config).ReadMessage(ctx)
	check(err)
	fmt.Printf("franz-go: %s, kafka-go: %s", fetches.Records()[0].Value, message.Value)
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
END
go mod init finding 2> log
go get github.com/segmentio/kafka-go@v0.4.51 github.com/twmb/franz-go/pkg/kgo@v1.22.5 2>> log
CGO_ENABLED=0 go build -trimpath -gcflags='all=-dwarf=false -l' -tags=netgo,osusergo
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
controller.quorum.voters=1@127.0.0.1:29395
listeners=PLAINTEXT://127.0.0.1:29394,CONTROLLER://127.0.0.1:29395
controller.listener.names=CONTROLLER
log.dirs=data
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
END
java -cp 'libs/*' kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAZg -c server.properties >> log 2>&1
java -Xmx512m -cp 'libs/*' kafka.Kafka server.properties >> log 2>&1 &
broker=$!

seen=$(./finding)
echo "The first record of a committed read. $seen"
[ "$seen" = "franz-go: committed, kafka-go: aborted" ]
