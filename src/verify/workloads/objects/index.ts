/**
 * chaos/objects: the load on the storage of Kubernetes' objects, for real and simulated members.
 *
 * A door of its own, because every member with crash points enters by that of chaos, and the object
 * room would add half a second to each start. That door must never load this one.
 */
export { ObjectLoad } from './object-load.ts'
