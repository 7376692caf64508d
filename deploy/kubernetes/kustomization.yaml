# A three-node cluster for any namespace. README.md shows how to create the two files of the secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - statefulset.yaml
  - disruption-budget.yaml
secretGenerator:
  - name: sierradb
    files:
      - cluster.keys
      - password
generatorOptions:
  disableNameSuffixHash: true
