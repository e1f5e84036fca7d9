#!/bin/sh
# Compiles metrics-agent.jar into the folder that has the JMX exporter's jar: build.sh FOLDER
set -eu

sources=$(dirname "$0")
classes=$(mktemp -d)
trap 'rm -r "$classes"' EXIT

# Kafka 4 needs Java 17, so every Kafka image can load these classes.
"$JAVA_HOME/bin/javac" --release 17 -Xlint:all -Werror -cp "$1/jmx_prometheus_javaagent.jar" -d "$classes" "$sources"/*.java

# With a fixed date and order, the same source gives the same bytes.
cp "$sources/MANIFEST.MF" "$classes"
cd "$classes"
LC_ALL=C
"$JAVA_HOME/bin/jar" --create --file "$1/metrics-agent.jar" --date 2000-01-01T00:00:00Z --manifest MANIFEST.MF \
  dev/productionkafka/metrics/*.class
