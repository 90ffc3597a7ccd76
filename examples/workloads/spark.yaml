# A Spark application with Kubeflow's Spark operator: the driver starts only if its three executors fit too.
apiVersion: sparkoperator.k8s.io/v1beta2
kind: SparkApplication
metadata:
  name: pi
  annotations: { scheduling.volcano.sh/queue-name: default }
spec:
  type: Scala
  mode: cluster
  image: spark:3.5.5
  sparkVersion: 3.5.5
  mainClass: org.apache.spark.examples.SparkPi
  mainApplicationFile: local:///opt/spark/examples/jars/spark-examples.jar
  driver:
    schedulerName: volcano
    serviceAccount: spark-operator-spark
    cores: 4
    memory: 2g
  executor:
    schedulerName: volcano
    instances: 3
    cores: 4
    memory: 4g
