// An operator: each Greeting gets a ConfigMap with its text.
import { ConfigMap, controllerReference, create, defineController, update } from 'keelson/kube'
import type { KubeObject, NamespacedMeta, Resource } from 'keelson/kube'

export interface Greeting extends KubeObject {
  readonly metadata: NamespacedMeta
  readonly spec: { readonly who: string }
  readonly status?: { readonly text: string }
}

export const Greeting: Resource<Greeting> = {
  apiVersion: 'example.com/v1',
  kind: 'Greeting',
  plural: 'greetings',
  isNamespaced: true,
}

export const greeter = defineController({
  name: 'greeter',
  for: Greeting,
  owns: [ConfigMap],
  plan(greeting, { owned }) {
    const { name, namespace } = greeting.metadata
    const data = { text: `Hello, ${greeting.spec.who}!` }
    const [map] = owned(ConfigMap)
    if (map === undefined) {
      const metadata = { name, namespace, ownerReferences: [controllerReference(greeting)] }
      return { writes: [create(ConfigMap, { metadata, data })] }
    }
    if (map.data?.['text'] !== data.text) return { writes: [update(ConfigMap, { ...map, data })] }
    return { status: { text: data.text } }
  },
})
