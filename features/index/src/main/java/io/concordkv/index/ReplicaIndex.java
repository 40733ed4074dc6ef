package io.concordkv.index;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.SegmentInfos;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TieredMergePolicy;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.NRTCachingDirectory;
import org.apache.lucene.util.FixedBitSet;
import org.apache.lucene.util.IOUtils;

/// The index of the pairs of one replica. One thread at a time changes it.
///
/// Its files record no revision. Instead, a [Comparison] with the pairs follows each opening. So no
/// crash, restoration or repair of the store can leave it with other content.
public final class ReplicaIndex implements AutoCloseable {
  /// Changes with the fields of documents. Members with different numbers cannot share a query.
  public static final int FORMAT_NUMBER = 2;

  private static final double MIB = 1 << 20;

  /// Limit of the disk space and the time of one merge.
  private static final double SEGMENT_MIB = 256;

  /// Estimated memory of an open segment, and of each field in it.
  private static final int SEGMENT_BYTES = 24 << 10;

  private static final int FIELD_BYTES = 2 << 10;

  /// Small new segments stay in memory up to this size, so a query after a write creates no file.
  private static final int CACHED_BYTES = 512 << 10;

  private static final int CACHED_KEYS = 64;

  private final IndexSchema schema;
  private final IndexWriter writer;
  private DirectoryReader reader;

  /// Opens or creates the index in `directory`.
  ///
  /// @param bufferBytes limit of the documents that are not yet in files
  /// @param merges runs large merges
  public ReplicaIndex(
      IndexSchema schema, IndexFiles files, String directory, long bufferBytes, Executor merges)
      throws IOException {
    this.schema = schema;
    files.requireRoom();
    var stored = new StoredDirectory(files, directory);
    boolean usable =
        DirectoryReader.indexExists(stored)
            && SegmentInfos.readLatestCommit(stored).getUserData().equals(format(schema));
    var config =
        new IndexWriterConfig(schema.analyzer())
            .setOpenMode(
                usable ? IndexWriterConfig.OpenMode.APPEND : IndexWriterConfig.OpenMode.CREATE)
            .setRAMBufferSizeMB(bufferBytes / MIB)
            .setMergePolicy(
                new TieredMergePolicy().setMaxMergedSegmentMB(SEGMENT_MIB).setFloorSegmentMB(0.1))
            .setMergeScheduler(new SharedMerges(merges))
            .setMaxFullFlushMergeWaitMillis(0)
            .setCommitOnClose(false);
    writer = new IndexWriter(caching(stored), config);
    try {
      writer.setLiveCommitData(format(schema).entrySet(), false);
      reader = DirectoryReader.open(writer);
    } catch (IOException | RuntimeException | CorruptionError e) {
      IOUtils.closeWhileHandlingException(writer);
      throw e;
    }
  }

  /// The commit data. Files with other data are built again. `words` is the version of the analysis
  /// of texts, and `paths` that of the rules for nested fields.
  private static Map<String, String> format(IndexSchema schema) {
    var format = Integer.toString(FORMAT_NUMBER);
    return schema.columns().stream().anyMatch(column -> column.path().contains("."))
        ? Map.of("format", format, "words", "2", "paths", "2")
        : Map.of("format", format, "words", "2");
  }

  private static NRTCachingDirectory caching(StoredDirectory stored) {
    return new NRTCachingDirectory(stored, CACHED_BYTES / MIB, CACHED_BYTES / MIB) {
      @Override
      protected boolean doCacheWrite(String name, IOContext context) {
        var flush = context.flushInfo();
        var merge = context.mergeInfo();
        return (flush == null || flush.numDocs() <= CACHED_KEYS)
            && (merge == null || merge.totalMaxDoc() <= CACHED_KEYS)
            && super.doCacheWrite(name, context);
      }
    };
  }

  public void put(Bytes key, Bytes value) throws IOException {
    writer.updateDocument(PairDocuments.id(key), PairDocuments.of(schema, key, value));
  }

  public void delete(Bytes key) throws IOException {
    writer.deleteDocuments(PairDocuments.id(key));
  }

  /// The present content, which any thread may query. Close the result.
  public IndexView view() throws IOException {
    var newer = DirectoryReader.openIfChanged(reader, writer);
    if (newer != null) {
      reader.decRef();
      reader = newer;
    }
    return new IndexView(schema, reader);
  }

  /// The estimated memory of buffered documents and open segments.
  public long memoryBytes() throws IOException {
    long cached = 0;
    for (var leaf : reader.leaves()) {
      long size = ((SegmentReader) leaf.reader()).getSegmentInfo().sizeInBytes();
      cached += size < CACHED_BYTES && leaf.reader().maxDoc() <= CACHED_KEYS ? size : 0;
    }
    long segmentBytes = SEGMENT_BYTES + (long) FIELD_BYTES * schema.columns().size();
    return writer.ramBytesUsed()
        + cached
        + reader.leaves().size() * segmentBytes
        + reader.maxDoc() / 2;
  }

  /// Frees the memory of the buffered documents.
  public void flush() throws IOException {
    writer.flush();
  }

  /// Saves the content for the next opening.
  public void commit() throws IOException {
    writer.commit();
  }

  /// Begins a comparison. No other change and no view may come before its end.
  public Comparison compare() throws IOException {
    view().close();
    return new Comparison();
  }

  /// Makes the index equal to a set of pairs, and indexes only the differences.
  public final class Comparison {
    private final FixedBitSet seen = new FixedBitSet(reader.maxDoc());

    private Comparison() {}

    /// Takes the next pairs, by key. No key may come twice.
    public void add(SortedMap<Bytes, Bytes> pairs) throws IOException {
      var equal = new HashSet<Bytes>();
      var changed = new HashSet<Bytes>();
      for (var leaf : reader.leaves()) {
        var hashes = DocValues.getNumeric(leaf.reader(), PairDocuments.HASH);
        for (var found : find(leaf.reader(), pairs.keySet()).entrySet()) {
          var key = found.getValue();
          seen.set(leaf.docBase + found.getKey());
          long hash = PairDocuments.hash(Objects.requireNonNull(pairs.get(key)));
          (hashes.advanceExact(found.getKey()) && hashes.longValue() == hash ? equal : changed)
              .add(key);
        }
      }
      for (var pair : pairs.entrySet()) {
        if (changed.contains(pair.getKey())) {
          put(pair.getKey(), pair.getValue());
        } else if (!equal.contains(pair.getKey())) {
          writer.addDocument(PairDocuments.of(schema, pair.getKey(), pair.getValue()));
        }
      }
    }

    /// The keys that a segment has, by their document.
    private static SortedMap<Integer, Bytes> find(LeafReader segment, Set<Bytes> keys)
        throws IOException {
      var found = new TreeMap<Integer, Bytes>();
      var terms = Terms.getTerms(segment, PairDocuments.KEY).iterator();
      PostingsEnum documents = null;
      for (var key : keys) {
        if (terms.seekExact(PairDocuments.id(key).bytes())) {
          documents = terms.postings(documents, PostingsEnum.NONE);
          while (documents.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
            if (isLive(segment, documents.docID())) {
              found.put(documents.docID(), key);
            }
          }
        }
      }
      return found;
    }

    private static boolean isLive(LeafReader segment, int document) {
      return segment.getLiveDocs() == null || segment.getLiveDocs().get(document);
    }

    /// Deletes the keys that were not among the pairs.
    public void end() throws IOException {
      for (var leaf : reader.leaves()) {
        var keys = DocValues.getSortedSet(leaf.reader(), PairDocuments.KEY);
        for (int document = 0; document < leaf.reader().maxDoc(); document++) {
          if (!seen.get(leaf.docBase + document)
              && isLive(leaf.reader(), document)
              && keys.advanceExact(document)) {
            writer.deleteDocuments(new Term(PairDocuments.KEY, keys.lookupOrd(keys.nextOrd())));
          }
        }
      }
    }
  }

  /// Drops the changes since the last commit. Queries of open views may fail afterwards.
  @Override
  public void close() throws IOException {
    IOUtils.close(reader::decRef, writer);
  }
}
