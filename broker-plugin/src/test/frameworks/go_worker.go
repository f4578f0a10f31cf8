// An amqp091-go worker. driver.py describes its environment.
package main

import (
	"bytes"
	"log"
	"net/http"
	"os"

	amqp "github.com/rabbitmq/amqp091-go"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func handle(delivery amqp.Delivery) {
	response, err := http.Post(os.Getenv("SERVICE"), "text/plain", bytes.NewReader(delivery.Body))
	check(err)
	check(response.Body.Close())
	if response.StatusCode == http.StatusOK {
		check(delivery.Ack(false))
	} else {
		check(delivery.Nack(false, true))
	}
}

func main() {
	connection, err := amqp.Dial(os.Getenv("BROKER"))
	check(err)
	channel, err := connection.Channel()
	check(err)
	_, err = channel.QueueDeclare("jobs", true, false, false, false, amqp.Table{"x-queue-type": "elastic"})
	check(err)
	check(channel.Qos(20, 0, false))
	for { // The deliveries end when the broker cancels the consumer.
		const autoAck = false
		deliveries, err := channel.Consume("jobs", "", autoAck, false, false, false, nil)
		check(err)
		for delivery := range deliveries {
			go handle(delivery)
		}
	}
}
