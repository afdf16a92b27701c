/**
 * base/yaml: the one YAML reader, for config files, kubeconfigs and request bodies.
 *
 * It gives the result of Go's sigs.k8s.io/yaml, which etcd and Kubernetes use: YAML 1.1 booleans
 * and numbers, merge keys, `!!binary`, the first document only, and the last of duplicate keys.
 * Nesting and alias expansion are bounded, and errors never quote the input, which may hold a
 * password.
 *
 * base/index.ts does not export it, because loading the `yaml` library would slow every start.
 */
export { readYaml, readYamlDocument } from './read.ts'
export { sourceText } from './syntax.ts'
export { YamlError, type YamlValue } from './types.ts'
