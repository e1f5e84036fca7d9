// Command gcs runs fake-gcs-server with one bucket: gcs ADDRESS BUCKET.
//
// That server takes uploads through the XML API only with a signed URL, so this passes them to its JSON API.
package main

import (
	"log"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/fsouza/fake-gcs-server/fakestorage"
)

func main() {
	address, bucket := os.Args[1], os.Args[2]
	server, err := fakestorage.NewServerWithOptions(fakestorage.Options{NoListener: true, PublicHost: address})
	if err != nil {
		log.Fatal(err)
	}
	server.CreateBucketWithOpts(fakestorage.CreateBucketOpts{Name: bucket})
	log.Fatal(http.ListenAndServe(address, http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if request.Method == http.MethodPut {
			query := url.Values{"uploadType": {"media"}, "name": {strings.TrimPrefix(request.URL.Path, "/"+bucket+"/")}}
			request.Method = http.MethodPost
			request.URL = &url.URL{Path: "/upload/storage/v1/b/" + bucket + "/o", RawQuery: query.Encode()}
			// The JSON API has it in the body.
			response.Header().Set("ETag", `"unused"`)
		}
		server.HTTPHandler().ServeHTTP(response, request)
	})))
}
