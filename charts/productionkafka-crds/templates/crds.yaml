{{- /*
The definitions are generated from the Rust types into /crds and into `files`. That is a copy, because Flux drops
symbolic links. They are templates because Helm never upgrades the files in a chart's `crds/` folder. With the
policy `keep`, `helm uninstall` doesn't delete the definitions, which would delete every Kafka cluster.
*/ -}}
{{- $paths := list }}
{{- range $path, $_ := .Files.Glob "files/*.yaml" }}
{{- $paths = append $paths $path }}
{{- end }}
{{- if not $paths }}
{{- fail "no definitions found under files/: run `make crds`" }}
{{- end }}
{{- range $path := sortAlpha $paths }}
{{- $definition := $.Files.Get $path | fromYaml }}
{{- if ne (get $definition "kind") "CustomResourceDefinition" }}
{{- fail (printf "%s is not one CustomResourceDefinition: %s" $path (get $definition "Error")) }}
{{- end }}
{{- $annotations := dict "helm.sh/resource-policy" "keep" }}
{{- $labels := dict "app.kubernetes.io/part-of" "productionkafka" "app.kubernetes.io/managed-by" $.Release.Service }}
{{- $definition = mergeOverwrite $definition (dict "metadata" (dict "annotations" $annotations "labels" $labels)) }}
---
{{ toYaml $definition }}
{{- end }}
