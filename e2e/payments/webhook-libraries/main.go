// verify SECRET ID TIMESTAMP SIGNATURE < BODY
package main

import (
	"io"
	"log"
	"net/http"
	"os"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

func main() {
	webhook, err := standardwebhooks.NewWebhook(os.Args[1])
	check(err)
	body, err := io.ReadAll(os.Stdin)
	check(err)
	headers := http.Header{}
	headers.Set("webhook-id", os.Args[2])
	headers.Set("webhook-timestamp", os.Args[3])
	headers.Set("webhook-signature", os.Args[4])
	check(webhook.Verify(body, headers))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
