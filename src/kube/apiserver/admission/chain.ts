import type { JsonObject } from '../../../proto/index.ts'
import type { AdmissionPlugin, Attributes, Lookup } from './plugin.ts'

/** Runs the mutating plugins in order; each sees the result of the one before. */
export async function runMutating(
  plugins: readonly AdmissionPlugin[],
  given: Attributes,
  lookup: Lookup,
): Promise<JsonObject> {
  let attributes = given
  for (const plugin of plugins) {
    if (plugin.mutate === undefined || !plugin.handles(attributes)) continue
    const runEarlier = (object: JsonObject): Promise<JsonObject> =>
      runMutating(plugins.slice(0, plugins.indexOf(plugin)), { ...given, object }, lookup)
    const object = await plugin.mutate(attributes, lookup, runEarlier)
    if (object !== attributes.object) attributes = { ...attributes, object }
  }
  return attributes.object
}

/** Runs the validating plugins in order, until one refuses. */
export async function runValidating(
  plugins: readonly AdmissionPlugin[],
  attributes: Attributes,
  lookup: Lookup,
): Promise<void> {
  for (const plugin of plugins) {
    if (plugin.validate === undefined || !plugin.handles(attributes)) continue
    await plugin.validate(attributes, lookup)
  }
}
