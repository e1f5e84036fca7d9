// A mutating admission webhook that does what managed clusters do: it raises the CPU requests of pods and
// StatefulSets, and adds a sidecar that never ends to each pod.
//
// Usage: webhook ADDRESS CERTIFICATE KEY SIDECAR_IMAGE
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
)

const leastMillicores = 60

type object = map[string]any

type podSpec struct {
	Containers []struct {
		Name      string
		Resources struct{ Requests map[string]string }
	}
}

type review struct {
	Request struct {
		UID    string
		Object struct {
			Kind string
			Spec struct {
				podSpec
				Template struct{ Spec podSpec }
			}
		}
	}
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: webhook ADDRESS CERTIFICATE KEY SIDECAR_IMAGE")
	}
	log.Fatal(http.ListenAndServeTLS(os.Args[1], os.Args[2], os.Args[3], http.HandlerFunc(admit)))
}

func admit(response http.ResponseWriter, request *http.Request) {
	var asked review
	if err := json.NewDecoder(request.Body).Decode(&asked); err != nil {
		http.Error(response, err.Error(), http.StatusBadRequest)
		return
	}

	spec := asked.Request.Object.Spec
	changes := raiseRequests("/spec/template/spec", spec.Template.Spec)
	if asked.Request.Object.Kind == "Pod" {
		changes = append(raiseRequests("/spec", spec.podSpec), addSidecar(spec.podSpec)...)
	}

	patch, err := json.Marshal(changes)
	if err != nil {
		http.Error(response, err.Error(), http.StatusInternalServerError)
		return
	}
	answer := object{"uid": asked.Request.UID, "allowed": true, "patchType": "JSONPatch", "patch": patch}
	body := object{"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": answer}
	if err := json.NewEncoder(response).Encode(body); err != nil {
		log.Print(err)
	}
}

func raiseRequests(path string, pod podSpec) []object {
	changes := []object{}
	for index, container := range pod.Containers {
		number, isMillicores := strings.CutSuffix(container.Resources.Requests["cpu"], "m")
		if requested, err := strconv.Atoi(number); isMillicores && err == nil && requested < leastMillicores {
			field := fmt.Sprintf("%s/containers/%d/resources/requests/cpu", path, index)
			changes = append(changes, object{"op": "replace", "path": field, "value": fmt.Sprint(leastMillicores, "m")})
		}
	}
	return changes
}

func addSidecar(pod podSpec) []object {
	for _, container := range pod.Containers {
		if container.Name == "a-sidecar" {
			return nil
		}
	}

	// Its name sorts first, as its status then does.
	sidecar := object{
		"name":            "a-sidecar",
		"image":           os.Args[4],
		"imagePullPolicy": "IfNotPresent",
		"securityContext": object{"allowPrivilegeEscalation": false, "capabilities": object{"drop": []string{"ALL"}}},
	}
	return []object{{"op": "add", "path": "/spec/containers/-", "value": sidecar}}
}
