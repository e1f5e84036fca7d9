{{- /*
With --reuse-values, Helm replaces this chart's defaults by those of the installed version. A protection that has become a
default since would be missing without a word.
*/ -}}
{{- if ne (toString .Values.defaultsOfVersion) .Chart.AppVersion }}
{{- fail (printf "these values have the defaults of another version than %s, so protections could be missing: use --reset-then-reuse-values instead of --reuse-values, and remove defaultsOfVersion from your own values" .Chart.AppVersion) }}
{{- end }}
