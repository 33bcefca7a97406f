#!/usr/bin/env python3
"""Turns rustdoc's JSON into Rust that compiles only while every public item can be used as it can today.

    paths.py DIRECTORY CRATE      # DIRECTORY has the JSON of all the workspace's libraries

The code uses each item as a program would: it imports every path, calls every function, reads every field and implements every
trait. So it survives additions, and moves behind re-exports, which a comparison of two lists would report.

It also matches every enum without `_`, and takes every struct and variant apart without `..`, wherever a program can. So a new variant
or field fails to compile, unless its type is `#[non_exhaustive]` or has a private field.
"""

import json
import re
import sys
import textwrap
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

FORMAT_VERSION = 57
# Implementations that only the compiler can name, or that no caller relies on.
UNPROMISED = {"StructuralPartialEq", "TrivialClone", "Freeze", "UnsafeUnpin", "Drop", "UnwindSafe", "RefUnwindSafe", "Unpin"}
PRELUDE = set(
    "AsRef Box Clone Copy Default DoubleEndedIterator Eq ExactSizeIterator Extend Fn FnMut FnOnce From FromIterator Future Into "
    "IntoIterator Iterator Option Ord PartialEq PartialOrd Send Sized String Sync ToString TryFrom Vec".split()
)
# rustdoc gives the place of definition, which is mostly private. These modules are the public ones below the first level.
DEEP_MODULES = {"atomic", "mpsc"}
# Other crates whose types the tests can name.
FOREIGN = {"serde": "serde", "serde_core": "serde", "serde_json": "serde_json", "stateright": "stateright", "hdrhistogram": "hdrhistogram"}


class Unnameable(Exception):
    """A type that no public path leads to."""


class Crate:
    """One crate's JSON."""

    def __init__(self, path):
        document = json.loads(path.read_text())
        if document["format_version"] != FORMAT_VERSION:
            sys.exit(f"{path} has rustdoc's format {document['format_version']}, and this script reads {FORMAT_VERSION}")
        self.items = {int(key): item for key, item in document["index"].items()}
        self.places = {int(key): (tuple(it["path"]), it["kind"]) for key, it in document["paths"].items()}
        self.root = self.items[document["root"]]
        for item in self.items.values():
            self.strip_hidden(item)
        self.defined = {self.places[key]: item for key, item in self.items.items() if key in self.places}

    def strip_hidden(self, item: dict) -> None:
        """Drops what is `#[doc(hidden)]`. rustdoc would also drop what a hidden module defines and a visible one exports."""

        def is_shown(key: int | None) -> bool:
            if key is None:
                return False
            # A crate's root hides paths that earlier releases had, and they are promised like any other.
            is_old_path = item is self.root and "use" in self.items[key]["inner"]
            return is_old_path or {"other": "#[doc(hidden)]"} not in self.items[key]["attrs"]

        it = kind_of(item)[1]
        if not isinstance(it, dict):
            return
        shape = it.get("kind") if isinstance(it.get("kind"), dict) else {}
        if "tuple" in shape:
            shape["tuple"] = [key if is_shown(key) else None for key in shape["tuple"]]
        named = shape.get("plain") or shape.get("struct") or {}
        for owner, part in [(it, "items"), (it, "impls"), (it, "variants"), (named, "fields")]:
            if not all(map(is_shown, owner.get(part, []))):
                owner[part], owner[f"has_stripped_{part}"] = list(filter(is_shown, owner[part])), True


def kind_of(item):
    return next(iter(item["inner"].items()))


def is_exhaustive(item: dict) -> bool:
    return "non_exhaustive" not in item["attrs"]


class Workspace:
    """The public paths of all crates."""

    def __init__(self, directory):
        self.crates = {path.stem: Crate(path) for path in sorted(directory.glob("*.json"))}
        self.paths = {name: list(self.walk(crate, crate.root, (name,))) for name, crate in self.crates.items()}
        self.public = defaultdict(list)
        for paths in self.paths.values():
            for path, crate, item in paths:
                if item and item["id"] in crate.places:
                    self.public[crate.places[item["id"]]].append(path)

    def follow(self, crate, key):
        """The item that a `use` names, in whichever of our crates."""
        if key in crate.items:
            return crate, crate.items[key]
        if key not in crate.places:
            return None, None
        place = crate.places[key]
        home = self.crates.get(place[0][0])
        return home, home and home.defined.get(place)

    def walk(self, crate, module, prefix):
        for key in kind_of(module)[1]["items"]:
            home, item = crate, crate.items[key]
            name, (kind, inner) = item["name"], kind_of(item)
            if kind == "extern_crate":
                name, home = inner["rename"] or inner["name"], self.crates[inner["name"]]
                item = home.root
            elif kind == "use":
                name, (home, item) = inner["name"], self.follow(crate, inner["id"])
                if inner["is_glob"]:
                    yield from self.walk(home, item, prefix)
                    continue
            yield prefix + (name,), home, item
            if item and "module" in item["inner"]:
                yield from self.walk(home, item, prefix + (name,))


class Writer:
    """Writes the uses of one crate's items."""

    def __init__(self, workspace, name):
        self.workspace, self.name, self.crate = workspace, name, workspace.crates[name]
        self.own = None  # What `Self` stands for.
        self.named = set()
        self.lines = []

    def path(self, key):
        if key not in self.crate.places:
            raise Unnameable
        place = self.crate.places[key]
        defined = place[0]
        if defined[0] in self.workspace.crates:
            paths = self.workspace.public.get(place)
            if not paths:
                raise Unnameable
            path = min(paths, key=lambda path: (path[0] != self.name, path[0] != defined[0], len(path), path))
        elif defined[0] in ("core", "alloc", "std"):
            if defined[-1] in PRELUDE or defined[1:] == ("result", "Result"):
                return defined[-1]
            path = ("std", defined[1], *DEEP_MODULES.intersection(defined[2:3]), defined[-1])
        elif defined[0] in FOREIGN:
            path = (FOREIGN[defined[0]], *["de"] * (defined[-1] == "DeserializeOwned"), defined[-1])
        else:
            raise Unnameable
        self.named.add(path)
        return f"«{'::'.join(path)}»"

    def resolved(self, path):
        return self.path(path["id"]) + self.arguments(path["args"])

    def arguments(self, arguments):
        if not arguments:
            return ""
        if call := arguments.get("parenthesized"):
            return f"({self.types(call['inputs'])}){self.returns(call['output'])}"
        listed = arguments["angle_bracketed"]
        parts = [
            it.get("lifetime") or (self.type(it["type"]) if "type" in it else it["const"]["expr"]) for it in listed["args"]
        ]
        for it in listed["constraints"]:
            equal = it["binding"].get("equality")
            bound = f" = {self.type(equal['type'])}" if equal else f": {self.bounds(it['binding']['constraint'])}"
            parts.append(it["name"] + bound)
        return f"<{', '.join(parts)}>" if parts else ""

    def types(self, types):
        return ", ".join(map(self.type, types))

    def returns(self, output):
        return f" -> {self.type(output)}" if output else ""

    def type(self, of):
        kind, it = next(iter(of.items()))
        match kind:
            case "resolved_path":
                return self.resolved(it)
            case "generic":
                return self.own if it == "Self" else it
            case "primitive":
                return "!" if it == "never" else it
            case "tuple":
                return f"({self.types(it)}{',' * (len(it) == 1)})"
            case "slice":
                return f"[{self.type(it)}]"
            case "array":
                return f"[{self.type(it['type'])}; {it['len']}]"
            case "borrowed_ref":
                target = self.type(it["type"])
                target = f"({target})" if target.startswith(("dyn", "impl")) and "+" in target else target
                return f"&{it['lifetime'] + ' ' if it['lifetime'] else ''}{'mut ' * it['is_mutable']}{target}"
            case "impl_trait":
                return f"impl {self.bounds(it)}"
            case "dyn_trait":
                traits = [self.binder(one) + self.resolved(one["trait"]) for one in it["traits"]]
                return "dyn " + " + ".join(traits + [it["lifetime"]] * bool(it["lifetime"]))
            case "function_pointer":
                inputs = self.types(input for _, input in it["sig"]["inputs"])
                return f"{self.binder(it)}fn({inputs}){self.returns(it['sig']['output'])}"
            case "qualified_path":
                owner = self.type(it["self_type"])
                is_short = not it["trait"] or ("generic" in it["self_type"] and owner.isalnum() and not it["trait"]["path"])
                return f"{owner}::{it['name']}" if is_short else f"<{owner} as {self.resolved(it['trait'])}>::{it['name']}"
        sys.exit(f"types of the kind {kind} are not written yet")

    @staticmethod
    def binder(bound):
        names = [parameter["name"] for parameter in bound["generic_params"]]
        return f"for<{', '.join(names)}> " if names else ""

    def bounds(self, bounds):
        parts = []
        for bound in bounds:
            if it := bound.get("trait_bound"):
                parts.append(self.binder(it) + "?" * (it["modifier"] == "maybe") + self.resolved(it["trait"]))
            elif "outlives" in bound:
                parts.append(bound["outlives"])
        return " + ".join(parts)

    @staticmethod
    def parameters(*generics):
        """The declared parameters, lifetimes first; `impl Trait` stays where it stands."""
        declared = [it for one in generics for it in one["params"] if not it["kind"].get("type", {}).get("is_synthetic")]
        return sorted(declared, key=lambda it: "lifetime" not in it["kind"])

    def generics(self, *generics):
        """The list of parameters, and the `where` clause."""
        parts, clauses = [], []
        for parameter in self.parameters(*generics):
            kind, it = next(iter(parameter["kind"].items()))
            if kind == "const":
                parts.append(f"const {parameter['name']}: {self.type(it['type'])}")
                continue
            bounds = " + ".join(it["outlives"]) if kind == "lifetime" else self.bounds(it["bounds"])
            parts.append(parameter["name"] + (f": {bounds}" if bounds else ""))
        for predicate in (it for one in generics for it in one["where_predicates"]):
            if it := predicate.get("bound_predicate"):
                clauses.append(f"{self.binder(it)}{self.type(it['type'])}: {self.bounds(it['bounds'])}")
            elif it := predicate.get("lifetime_predicate"):
                clauses.append(f"{it['lifetime']}: {' + '.join(it['outlives'])}")
        return f"<{', '.join(parts)}>" if parts else "", f" where {', '.join(clauses)}" if clauses else ""

    def applied(self, generics, lifetimes=True):
        names = [it["name"] for it in self.parameters(generics) if lifetimes or "lifetime" not in it["kind"]]
        return f"<{', '.join(names)}>" if names else ""

    def inferred(self, of):
        """The type for a `let`, which cannot state all that a signature can."""
        try:
            text = self.type(of) if of else "()"
        except Unnameable:
            return "_"
        return "_" if "impl " in text or text == "!" else text

    def emit(self, generics, inputs, body, output=""):
        parameters, clause = self.generics(*generics)
        self.lines.append(f"{{ fn f{parameters}({inputs}){output}{clause} {{ {body} }} }}")

    def call(self, callee, function, *outer):
        inputs = list(zip("abcdeghijklmnopq", (of for _, of in function["sig"]["inputs"])))
        given = self.applied(function["generics"], lifetimes=False)
        call = f"{callee}{'::' * bool(given)}{given}({', '.join(name for name, _ in inputs)})"
        try:
            declared = ", ".join(f"{name}: {self.type(of)}" for name, of in inputs)
        except Unnameable:
            return self.emit((*outer, function["generics"]), "", f"let _ = {call.rsplit('(', 1)[0]};")
        output = "_" if function["header"]["is_async"] else self.inferred(function["sig"]["output"])
        self.emit((*outer, function["generics"]), declared, f"let _: {output} = {call};")

    def fields(self, keys):
        fields = [self.crate.items[key] for key in keys if key is not None]
        return [(field["name"], self.inferred(field["inner"]["struct_field"])) for field in fields]

    def pattern(self, item: dict, shape: dict | str, binds: bool) -> tuple[str, list[tuple[str, str]], bool]:
        """What follows the name in the pattern of a struct or variant, its public fields with their types, and whether it is whole."""
        is_whole = is_exhaustive(item)
        if isinstance(shape, str):
            return "" if is_whole else " { .. }", [], is_whole
        kind, it = next(iter(shape.items()))
        is_whole &= None not in it if kind == "tuple" else not it["has_stripped_fields"]
        fields = self.fields(it if kind == "tuple" else it["fields"])
        bound = [f"v{field}" if kind == "tuple" else field for field, _ in fields]
        parts = bound if binds else ["_"] * len(fields)
        if kind == "tuple" and is_whole:
            text = f"({', '.join(parts)})"
        else:
            parts = [part if part == field else f"{field}: {part}" for part, (field, _) in zip(parts, fields)]
            text = f" {{ {', '.join(parts + ['..'] * (not is_whole))} }}"
        return text, [(name if binds else field, of) for name, (field, of) in zip(bound, fields)], is_whole

    def struct(self, name: str, item: dict) -> Iterator[str]:
        pattern, fields, is_whole = self.pattern(item, item["inner"]["struct"]["kind"], binds=False)
        if is_whole:
            # A bare name would pass as a new variable.
            yield f"let {name}{pattern} = a;" if pattern else f"let _: {self.own} = {name};"
        for field, of in fields:
            yield f"let _: {of} = a.{field};"

    def enum(self, name: str, item: dict) -> Iterator[str]:
        it = item["inner"]["enum"]
        yield "match a {"
        for variant in (self.crate.items[key] for key in it["variants"]):
            pattern, fields, _ = self.pattern(variant, variant["inner"]["variant"]["kind"], binds=True)
            reads = "".join(f" let _: {of} = {field};" for field, of in fields)
            yield f"    {name}::{variant['name']}{pattern} => {{{reads}{' ' * bool(reads)}}}"
        if it["has_stripped_variants"] or not is_exhaustive(item):
            yield "    _ => {}"
        yield "}"

    def implementations(self, keys, generics):
        traits = defaultdict(list)
        for it in (self.crate.items[key]["inner"]["impl"] for key in keys):
            if it["blanket_impl"] or it["is_negative"]:
                continue
            if not it["trait"]:
                self.own = self.type(it["for"])
                self.members(f"<{self.own}>", it["items"], it["generics"])
            elif self.crate.places[it["trait"]["id"]][0][-1] not in UNPROMISED:
                try:
                    self.own = self.type(it["for"])
                    name = re.sub("&(?!')", "&'static ", self.resolved(it["trait"]))
                    # What rustdoc derives for `Send` and `Sync` lacks the type's own bounds.
                    bounds = (generics, {**it["generics"], "params": []}) if it["is_synthetic"] else (it["generics"],)
                    traits[self.own, self.generics(*bounds)].append(name)
                except Unnameable:
                    pass  # Nor can a program rely on it.
        for (own, (parameters, clause)), names in traits.items():
            self.lines.append(f"{{ fn f{parameters}(a: {own}) -> impl {' + '.join(names)}{clause} {{ a }} }}")

    def members(self, owner, keys, generics):
        for member in (self.crate.items[key] for key in keys):
            kind, it = kind_of(member)
            if kind == "function":
                self.call(f"{owner}::{member['name']}", it, generics)
            elif kind == "assoc_const":
                self.emit((generics,), "", f"let _: {self.inferred(it['type'])} = {owner}::{member['name']};")

    def trait(self, name, it):
        """Implements the trait with today's items, which also fails if it requires another one."""
        name += self.applied(it["generics"])
        self.own = "Self"
        parameters = self.generics(it["generics"])[0].strip("<>")
        parameters = ", ".join(filter(None, [parameters, f"Inner: {name}"]))
        supertraits = self.bounds(it["bounds"])
        self.lines.append("{ struct Own<Inner>(Inner);")
        self.lines.append(f"  impl<{parameters}> {name} for Own<Inner>{f' where Self: {supertraits}' * bool(supertraits)} {{")
        for member in (self.crate.items[key] for key in it["items"]):
            kind, inner = kind_of(member)
            if kind == "function":
                own, clause = self.generics(inner["generics"])
                inputs = [f"{'self' if input == 'self' else '_'}: {self.type(of)}" for input, of in inner["sig"]["inputs"]]
                output = self.returns(inner["sig"]["output"])
                # Nothing can be inferred for `impl Trait` from a body that never returns.
                body = "loop {}" if "impl " not in output else f"Inner::{member['name']}({', '.join(['panic!()'] * len(inputs))})"
                line = f"fn {member['name']}{own}({', '.join(inputs)}){output}{clause} {{ {body} }}"
            elif kind == "assoc_const":
                line = f"const {member['name']}: {self.type(inner['type'])} = Inner::{member['name']};"
            else:
                line = f"type {member['name']} = Inner::{member['name']};"
            self.lines.append(f"    {line}")
        self.lines.append("} }")

    def item(self, item):
        name, (kind, it) = self.path(item["id"]), kind_of(item)
        if kind == "function":
            self.call(name, it)
        elif kind in ("constant", "static"):
            self.lines.append(f"let _: {self.inferred(it['type'])} = {name};")
        elif kind == "trait":
            self.trait(name, it)
        elif kind == "type_alias" and not it["generics"]["params"]:
            self.lines.append(f"let _ = |a: &{name}| {{ let _: &{self.inferred(it['type'])} = a; }};")
        elif kind in ("struct", "enum"):
            self.own = name + self.applied(it["generics"])
            uses = list(self.struct(name, item) if kind == "struct" else self.enum(name, item))
            if uses:
                self.emit((it["generics"],), f"a: {self.own}", "".join(f"\n        {use}" for use in uses).lstrip(" ") + "\n   ")
            self.implementations(it["impls"], it["generics"])

    def text(self):
        modules, done = defaultdict(list), set()
        for path, crate, item in sorted(self.workspace.paths[self.name], key=lambda it: it[0]):
            modules["::".join(path[:-1])].append(path[-1])
            if crate is self.crate and "module" not in item["inner"] and item["id"] not in done:
                done.add(item["id"])
                self.item(item)
        listed = [
            textwrap.fill(f"{{ use {module}::{{{', '.join(dict.fromkeys(names))}}}; }}", 150, subsequent_indent="        ")
            for module, names in modules.items()
        ]
        # A name that means one thing is imported; the others keep their paths.
        meanings = Counter(path[-1] for path in self.named)
        imported = {path for path in self.named if meanings[path[-1]] == 1 and path[-1] not in PRELUDE | {"Result"}}
        imported = {path for path in imported if not path[-1].islower()}  # A parameter could hide a function.
        imports = defaultdict(list)
        for path in sorted(imported):
            imports["::".join(path[:-1])].append(path[-1])
        short = lambda found: found[1].split("::")[-1] if tuple(found[1].split("::")) in imported else found[1]
        body = lambda lines: re.sub("«(.*?)»", short, "".join(f"    {line}\n" for line in lines)).replace(" \n", "\n")
        uses = (f"use {module}::{{{', '.join(names)}}};" for module, names in imports.items())
        uses = "".join(textwrap.fill(use, 150, subsequent_indent="    ") + "\n" for use in uses)
        return (
            f"// Every public item of `{self.name}` in a release, used once. Written by `ci/release/releases.sh record`; never edit it.\n\n"
            f"{uses}\nfn paths() {{\n{body(listed)}}}\n\nfn items() {{\n{body(self.lines)}}}\n"
        )


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print(Writer(Workspace(Path(sys.argv[1])), sys.argv[2]).text(), end="")
