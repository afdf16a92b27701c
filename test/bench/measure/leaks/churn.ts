// One round of what users do. Each round has new names, so that a map by name shows its leak.
import { FILES } from '../../../../src/machines/layout/machine-dir.ts'
import { DISK, type ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { IMAGES } from '../../../../src/verify/chaos/machines/images.ts'

/** Its arguments are the round's name, its objects, and its custom object. */
const ROUND = `k="kubectl --kubeconfig=${DISK}/machine/${FILES.kubeconfig} --namespace=$1"
export KUBECACHEDIR=/run/kubectl
printf %s "$2" | $k apply -f -
$k wait --for=condition=Established "crd/things.$1.test"
timeout 300 $k get pods --watch & watches=$!
timeout 300 $k get "things.$1.test" --watch & watches="$watches $!"
printf %s "$3" | $k apply -f -
$k rollout status deployment/web --timeout=3m
for pod in $($k get pods --output=name); do
  echo in | timeout 60 $k exec -i "$pod" -- cat
  $k logs "$pod"
done
ip=$($k get service/web --output=jsonpath={.spec.clusterIP})
timeout 60 $k exec deployment/web -- sh -c "until timeout 1 wget -qO- $ip; do sleep 0.2; done"
kill $watches 2>/dev/null || true
$k delete "namespace/$1" "crd/things.$1.test" --timeout=3m
rm -rf $KUBECACHEDIR`

/** Creates pods, a Service, a policy and a definition; watches, execs, and deletes all again. */
export async function churn(host: ChaosHost, round: number): Promise<void> {
  const name = `round-${round}`
  const list = { apiVersion: 'v1', kind: 'List', items: objectsOf(name) }
  const thing = { apiVersion: `${name}.test/v1`, kind: 'Thing', metadata: { name }, size: 1 }
  await host.shell(ROUND, name, JSON.stringify(list), JSON.stringify(thing))
}

function objectsOf(name: string): readonly object[] {
  const labels = { app: name }
  const web = (apiVersion: string, kind: string, spec: object): object => {
    return { apiVersion, kind, metadata: { name: 'web' }, spec }
  }
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1 }
  const containers = [{ name: 'main', image: IMAGES[0], command: ['serve'], readinessProbe }]
  const template = { metadata: { labels }, spec: { containers } }
  const ports = [{ port: 80 }]
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
    web('apps/v1', 'Deployment', { replicas: 3, selector: { matchLabels: labels }, template }),
    web('v1', 'Service', { selector: labels, ports }),
    web('networking.k8s.io/v1', 'NetworkPolicy', { podSelector: {}, ingress: [{ ports }] }),
    definitionOf(`${name}.test`),
  ]
}

function definitionOf(group: string): object {
  const size = { type: 'integer', 'x-kubernetes-validations': [{ rule: 'self > 0' }] }
  const schema = { openAPIV3Schema: { type: 'object', properties: { size } } }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `things.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'things', kind: 'Thing' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  }
}
