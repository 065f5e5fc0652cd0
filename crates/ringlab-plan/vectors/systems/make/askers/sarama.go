// Prints the partition of each key under Sarama's default partitioner. Each argument is a partition.
package main

import (
	"bufio"
	"fmt"
	"os"

	"github.com/Shopify/sarama"
)

func main() {
	partitioner := sarama.NewConfig().Producer.Partitioner("topic")
	keys := bufio.NewScanner(os.Stdin)
	for keys.Scan() {
		message := sarama.ProducerMessage{Key: sarama.StringEncoder(keys.Text())}
		partition, err := partitioner.Partition(&message, int32(len(os.Args)-1))
		if err != nil {
			panic(err)
		}
		fmt.Println(partition)
	}
}
