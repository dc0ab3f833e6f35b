/** Gives librdkafka gzip and zstd, for which it would link other libraries. The simulator's codecs do the work. */
#include "rdkafka_int.h"
#include "rdkafka_zstd.h"

/** Both return memory that the caller frees. `host_expand` returns NULL if the bytes are invalid. */
IMPORT(compress) void *host_compress(int codec, const void *bytes, size_t size, size_t *result_size);
IMPORT(expand) void *host_expand(int codec, const void *bytes, size_t size, size_t *result_size);

int deflate(z_stream *stream, int mode) {
  stream->input = realloc(stream->input, stream->input_size + stream->avail_in + 1);
  memcpy(stream->input + stream->input_size, stream->next_in, stream->avail_in);
  stream->input_size += stream->avail_in;
  stream->avail_in = 0;
  if (mode != Z_FINISH) return Z_OK;
  size_t size;
  void *compressed = host_compress(RD_KAFKA_COMPRESSION_GZIP, stream->input, stream->input_size, &size);
  int fits = size <= stream->avail_out;
  if (fits) memcpy(stream->next_out, compressed, stream->total_out = size);
  free(compressed);
  return fits ? Z_STREAM_END : Z_BUF_ERROR;
}

int deflateEnd(z_stream *stream) {
  free(stream->input);
  return Z_OK;
}

void *rd_gz_decompress(const void *bytes, int size, uint64_t *result_size) {
  size_t expanded_size = 0;
  void *expanded = host_expand(RD_KAFKA_COMPRESSION_GZIP, bytes, size, &expanded_size);
  *result_size = expanded_size;
  return expanded;
}

rd_kafka_resp_err_t rd_kafka_zstd_compress(rd_kafka_broker_t *broker, int level, rd_slice_t *slice, void **result,
                                           size_t *result_size) {
  size_t size = rd_slice_remains(slice);
  void *bytes = malloc(size + 1);
  rd_slice_read(slice, bytes, size);
  *result = host_compress(RD_KAFKA_COMPRESSION_ZSTD, bytes, size, result_size);
  free(bytes);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

rd_kafka_resp_err_t rd_kafka_zstd_decompress(rd_kafka_broker_t *broker, char *bytes, size_t size, void **result,
                                             size_t *result_size) {
  *result = host_expand(RD_KAFKA_COMPRESSION_ZSTD, bytes, size, result_size);
  return *result ? RD_KAFKA_RESP_ERR_NO_ERROR : RD_KAFKA_RESP_ERR__BAD_COMPRESSION;
}

uint32_t trial_crc32(uint32_t crc, const unsigned char *bytes, size_t size) {
  crc = ~crc;
  for (size_t at = 0; at < size; at++) {
    crc ^= bytes[at];
    for (int bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc;
}
