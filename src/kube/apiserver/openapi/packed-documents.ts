/**
 * What there is to say of the API's own kinds, packed. In loose modules it is nothing: the bundle
 * has what `packDocuments` made in place of this (`cluster-scripts/bundle.mjs`).
 */
export const packedDocuments: Readonly<Record<string, string>> = {}
