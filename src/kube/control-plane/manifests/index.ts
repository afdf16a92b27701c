/**
 * manifests: keeps the cluster as a folder of YAML and JSON files declares it.
 *
 * `folder.ts` reads the files, `inventory.ts` remembers what they have declared,
 * `manifest-folder-sync.ts` applies and prunes, and `follow.ts` decides when. Nothing is pruned
 * while anything is wrong, nor what the folder of another machine still declares. A folder that is
 * read like k3s's prunes nothing.
 */
export type { ManifestFolder } from './folder.ts'
export { followManifests, MANIFESTS_USER } from './follow.ts'
