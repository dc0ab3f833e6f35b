// Three brokers of franz-go's kfake on loopback. Prints the first address, and ends with its standard input.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

func main() {
	mode := flag.String("mode", "", "drop: acknowledge every tenth Produce, but store nothing; "+
		"deny: refuse every Produce; no-transactions: lack EndTxn")
	flag.Parse()
	versions := kversion.Tip()
	options := []kfake.Opt{kfake.NumBrokers(3)}
	if *mode == "no-transactions" {
		versions.SetMaxKeyVersion(int16(kmsg.EndTxn), -1)
		options = append(options, kfake.MaxVersions(versions))
	}
	cluster := kfake.MustCluster(options...)
	requests := 0
	cluster.ControlKey(int16(kmsg.Produce), func(request kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		requests++
		switch {
		case *mode == "deny":
			return answer(request.(*kmsg.ProduceRequest), kerr.TopicAuthorizationFailed.Code), nil, true
		case *mode == "drop" && requests%10 == 0:
			return answer(request.(*kmsg.ProduceRequest), 0), nil, true
		}
		return nil, nil, false
	})
	fmt.Println(cluster.ListenAddrs()[0])
	io.Copy(io.Discard, os.Stdin)
}

func answer(request *kmsg.ProduceRequest, errorCode int16) kmsg.Response {
	response := request.ResponseKind().(*kmsg.ProduceResponse)
	for _, topic := range request.Topics {
		answered := kmsg.ProduceResponseTopic{Topic: topic.Topic, TopicID: topic.TopicID}
		for _, partition := range topic.Partitions {
			one := kmsg.NewProduceResponseTopicPartition()
			one.Partition, one.ErrorCode = partition.Partition, errorCode
			answered.Partitions = append(answered.Partitions, one)
		}
		response.Topics = append(response.Topics, answered)
	}
	return response
}
