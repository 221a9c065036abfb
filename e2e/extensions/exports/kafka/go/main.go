// Prints the values of a topic's first partition until it is killed. Arguments: CLIENT BROKER TOPIC default|committed.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	clients := map[string]func(broker, topic string, committed bool){
		"franz-go": followWithFranz,
		"sarama":   followWithSarama,
		"kafka-go": followWithKafkaGo,
	}
	clients[os.Args[1]](os.Args[2], os.Args[3], os.Args[4] == "committed")
}

func followWithFranz(broker, topic string, committed bool) {
	options := []kgo.Opt{kgo.SeedBrokers(broker), kgo.ConsumeTopics(topic)}
	if committed {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	client := must(kgo.NewClient(options...))
	for {
		fetches := client.PollFetches(context.Background())
		for _, record := range must(fetches.Records(), fetches.Err()) {
			fmt.Println(string(record.Value))
		}
	}
}

func followWithSarama(broker, topic string, committed bool) {
	config := sarama.NewConfig()
	if committed {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	consumer := must(sarama.NewConsumer([]string{broker}, config))
	partition := must(consumer.ConsumePartition(topic, 0, sarama.OffsetOldest))
	for message := range partition.Messages() {
		fmt.Println(string(message.Value))
	}
}

func followWithKafkaGo(broker, topic string, committed bool) {
	config := kafka.ReaderConfig{Brokers: []string{broker}, Topic: topic}
	if committed {
		config.IsolationLevel = kafka.ReadCommitted
	}
	reader := kafka.NewReader(config)
	for {
		message := must(reader.ReadMessage(context.Background()))
		fmt.Println(string(message.Value))
	}
}

func must[Value any](value Value, err error) Value {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
