import random

from hpack import Decoder, Encoder, NeverIndexedHeaderTuple

from concordkv._header_cache import CachingDecoder, CachingEncoder


def test_cached_blocks_match_those_of_hpack_while_the_table_changes() -> None:
    choices = random.Random(1)
    encoder, decoder = CachingEncoder(), CachingDecoder(1 << 20)
    plain_encoder, plain_decoder = Encoder(), Decoder()
    for number in range(3000):
        if choices.random() < 0.02:
            encoder.header_table_size = plain_encoder.header_table_size = choices.choice([0, 150, 4096])
        timeout = choices.randrange(200) if choices.random() < 0.1 else 5000
        fields = [(b":path", choices.choice([b"/Put", b"/Range"])), (b"grpc-timeout", b"%dm" % timeout)]
        if choices.random() < 0.5:
            fields.append(NeverIndexedHeaderTuple(b"token", b"%d" % number))
        received = list(plain_decoder.decode(encoder.encode(fields), raw=True))
        assert received == fields
        assert [each.indexable for each in received] == [name != b"token" for name, _ in fields]
        assert list(decoder.decode(plain_encoder.encode(fields), raw=True)) == fields
