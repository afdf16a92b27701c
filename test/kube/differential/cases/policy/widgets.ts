/** The definition of `Widget` in a group, with one version. */
export function widgetDefinition(group: string, version: object) {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `widgets.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1', served: true, storage: true, ...version }],
    },
  }
}

/** The schema of an object with these fields. */
export function objectOf(properties: object) {
  return { type: 'object', properties }
}
