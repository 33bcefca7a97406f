//! Any serialisable value in the Informal Trace Format. Plain JSON would not do: it has only strings as keys, and no sets.

use serde::ser::{self, Serialize};
use serde_json::{Error, Map, Value, json};

/// Integers are `#bigint`s, and an enum or option is a variant with `tag` and `value`.
pub(super) fn of(value: &(impl Serialize + ?Sized)) -> Value {
    value.serialize(Itf).expect("the format has a form for everything")
}

fn variant(tag: &str, value: &Value) -> Value {
    json!({ "tag": tag, "value": value })
}

struct Itf;

/// A value whose parts are still coming.
#[derive(Default)]
struct Compound {
    tag: Option<&'static str>,
    items: Vec<Value>,
    fields: Map<String, Value>,
}

impl Compound {
    fn of(tag: &'static str) -> Self {
        Self { tag: Some(tag), ..Self::default() }
    }

    fn tagged(&self, value: Value) -> Value {
        self.tag.map(|tag| variant(tag, &value)).unwrap_or(value)
    }
}

/// Methods that cannot fail.
macro_rules! methods {
    ($result:ty: $($method:ident($($argument:tt: $type:ty),*) => $value:expr;)*) => {
        $(fn $method(self, $($argument: $type),*) -> Result<$result, Error> {
            Ok($value)
        })*
    };
}

fn integer(number: impl Into<i128>) -> Value {
    json!({ "#bigint": number.into().to_string() })
}

type Name = &'static str;

impl ser::Serializer for Itf {
    type Ok = Value;
    type Error = Error;
    type SerializeSeq = Compound;
    type SerializeTuple = Compound;
    type SerializeTupleStruct = Compound;
    type SerializeTupleVariant = Compound;
    type SerializeMap = Compound;
    type SerializeStruct = Compound;
    type SerializeStructVariant = Compound;

    methods! { Value:
        serialize_bool(it: bool) => it.into();
        serialize_i8(it: i8) => integer(it);
        serialize_i16(it: i16) => integer(it);
        serialize_i32(it: i32) => integer(it);
        serialize_i64(it: i64) => integer(it);
        serialize_u8(it: u8) => integer(it);
        serialize_u16(it: u16) => integer(it);
        serialize_u32(it: u32) => integer(it);
        serialize_u64(it: u64) => integer(it);
        serialize_f32(it: f32) => it.to_string().into();
        serialize_f64(it: f64) => it.to_string().into();
        serialize_char(it: char) => it.to_string().into();
        serialize_str(it: &str) => it.into();
        serialize_bytes(it: &[u8]) => of(it);
        serialize_none() => variant("None", &of(&()));
        serialize_unit() => json!({ "#tup": [] });
        serialize_unit_struct(_: Name) => of(&());
        serialize_unit_variant(_: Name, _: u32, tag: Name) => variant(tag, &of(&()));
    }

    methods! { Compound:
        serialize_seq(_: Option<usize>) => Compound::default();
        serialize_map(_: Option<usize>) => Compound::default();
        serialize_tuple(_: usize) => Compound::default();
        serialize_tuple_struct(_: Name, _: usize) => Compound::default();
        serialize_struct(_: Name, _: usize) => Compound::default();
        serialize_tuple_variant(_: Name, _: u32, tag: Name, _: usize) => Compound::of(tag);
        serialize_struct_variant(_: Name, _: u32, tag: Name, _: usize) => Compound::of(tag);
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Value, Error> {
        Ok(variant("Some", &of(value)))
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: Name, value: &T) -> Result<Value, Error> {
        let value = of(value);
        let bits = value["#bigint"].as_str().filter(|_| name == "ServerSet").and_then(|it| it.parse().ok());
        Ok(bits.map_or(value, |bits| json!({ "#set": of(&Vec::from_iter(crate::state::ones(bits))) })))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: Name,
        _: u32,
        tag: Name,
        value: &T,
    ) -> Result<Value, Error> {
        Ok(variant(tag, &of(value)))
    }
}

macro_rules! sequences {
    ($($trait:ident($($method:ident),+): $items:ident => $whole:expr;)*) => {
        $(impl ser::$trait for Compound {
            type Ok = Value;
            type Error = Error;

            $(fn $method<T: Serialize + ?Sized>(&mut self, item: &T) -> Result<(), Error> {
                self.items.push(of(item));
                Ok(())
            })+

            fn end(self) -> Result<Value, Error> {
                let $items = &self.items;
                Ok(self.tagged($whole))
            }
        })*
    };
}

sequences! {
    SerializeSeq(serialize_element): items => json!(items);
    SerializeTuple(serialize_element): items => json!({ "#tup": items });
    SerializeTupleStruct(serialize_field): items => json!({ "#tup": items });
    SerializeTupleVariant(serialize_field): items => json!({ "#tup": items });
    SerializeMap(serialize_key, serialize_value): items => json!({ "#map": Vec::from_iter(items.chunks(2)) });
}

macro_rules! records {
    ($($trait:ident)*) => {
        $(impl ser::$trait for Compound {
            type Ok = Value;
            type Error = Error;

            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: Name, value: &T) -> Result<(), Error> {
                self.fields.insert(name.into(), of(value));
                Ok(())
            }

            fn end(mut self) -> Result<Value, Error> {
                let fields = std::mem::take(&mut self.fields);
                Ok(self.tagged(fields.into()))
            }
        })*
    };
}

records!(SerializeStruct SerializeStructVariant);
