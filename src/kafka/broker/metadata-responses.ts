/**
 * Caches responses to Metadata requests. Requests with the same key, which contains the requested topics, get the same
 * response until this broker's metadata image changes. Without the cache, a group of a thousand members would build the
 * same response with thousands of partitions a thousand times.
 */
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { shareDraft } from '../protocol/frame-codec.ts'

export class MetadataResponses {
  private readonly image: MetadataImage
  private readonly responses = new Map<string, object>()
  private offset = -1

  constructor(image: MetadataImage) {
    this.image = image
  }

  /** `key` must contain everything that the response depends on, apart from the image. */
  getOrCreate(key: string, create: () => object): object {
    if (this.offset !== this.image.offset) {
      this.offset = this.image.offset
      this.responses.clear()
    }
    let response = this.responses.get(key)
    if (response === undefined) this.responses.set(key, (response = shareDraft(create())))
    return response
  }
}
