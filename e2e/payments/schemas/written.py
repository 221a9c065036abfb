"""Reconstructs the schema from which a module of the package `pyiso20022` was generated: `written.py FOLDER MODULE`.

The package has a data class for each type, with every fact of the schema except choices, which show in the types' names.
"""

import dataclasses
import enum
import importlib
import sys
import types
from xml.sax.saxutils import quoteattr

# The classes refer to date types of a library that is not needed here, so stubs replace it.
dates = {"XmlDate": "date", "XmlDateTime": "dateTime", "XmlTime": "time", "XmlPeriod": "gYear"}
models = types.ModuleType("xsdata.models.datatype")
for name in dates:
    setattr(models, name, type(name, (), {}))
sys.modules.update({"xsdata": types.ModuleType("xsdata"), "xsdata.models": types.ModuleType("xsdata.models"), "xsdata.models.datatype": models})

folder, name = sys.argv[1:]
sys.path.insert(0, folder)
package = types.ModuleType("pyiso20022")
package.__path__ = [f"{folder}/pyiso20022"]
sys.modules["pyiso20022"] = package
area = types.ModuleType(f"pyiso20022.{name[:4]}")
area.__path__ = [f"{folder}/pyiso20022/{name[:4]}"]
sys.modules[area.__name__] = area
module = importlib.import_module(f"pyiso20022.{name[:4]}.{name}.{name}")

bases = {"str": "string", "Decimal": "decimal", "bool": "boolean", "bytes": "base64Binary", **dates}
facets = {"min_length": "minLength", "max_length": "maxLength", "pattern": "pattern", "total_digits": "totalDigits", "fraction_digits": "fractionDigits", "min_inclusive": "minInclusive"}
simple = []


def type_of(annotation, metadata):
    """The name of a field's type, which is written down when it is a simple one."""
    kind = annotation.replace("None | ", "").replace("list[", "").replace("]", "").strip()
    if kind not in bases:
        return kind
    restriction = "".join(f"<xs:{facet} value={quoteattr(str(metadata[key]))}/>" for key, facet in facets.items() if key in metadata)
    simple.append(f'<xs:simpleType name="T{len(simple)}"><xs:restriction base="xs:{bases[kind]}">{restriction}</xs:restriction></xs:simpleType>')
    return f"T{len(simple) - 1}"


def element(field):
    if field.metadata.get("type") == "Wildcard":
        return '<xs:any namespace="##any" processContents="lax"/>'
    is_list = field.type.startswith("list[")
    least = field.metadata.get("min_occurs", 0) if is_list else int(field.metadata.get("required", False))
    most = field.metadata.get("max_occurs", "unbounded") if is_list else 1
    return f'<xs:element name="{field.metadata["name"]}" type="{type_of(field.type, field.metadata)}" minOccurs="{least}" maxOccurs="{most}"/>'


def complex_type(cls):
    fields = dataclasses.fields(cls)
    if fields and "type" not in fields[0].metadata:
        value, currency = fields
        content = f'<xs:extension base="{type_of(value.type, value.metadata)}"><xs:attribute name="{currency.metadata["name"]}" type="{type_of(currency.type, currency.metadata)}" use="required"/></xs:extension>'
        return f'<xs:complexType name="{cls.__name__}"><xs:simpleContent>{content}</xs:simpleContent></xs:complexType>'
    kind = "choice" if cls.__name__.endswith("Choice") else "sequence"
    content = "".join(map(element, fields))
    # The types do not say which choices may be empty. In the schemas, those of MndtRltdInf may.
    if kind == "choice" and not cls.__name__.startswith("MandateRelatedData"):
        content = content.replace('minOccurs="0"', 'minOccurs="1"')
    return f'<xs:complexType name="{cls.__name__}"><xs:{kind}>{content}</xs:{kind}></xs:complexType>'


written = []
for cls in vars(module).values():
    if not isinstance(cls, type) or cls.__module__ != module.__name__:
        continue
    if issubclass(cls, enum.Enum):
        values = "".join(f"<xs:enumeration value={quoteattr(str(one.value))}/>" for one in cls)
        written.append(f'<xs:simpleType name="{cls.__name__}"><xs:restriction base="xs:string">{values}</xs:restriction></xs:simpleType>')
    elif dataclasses.is_dataclass(cls):
        written.append(complex_type(cls))
root = "AppHdr" if name.startswith("head") else "Document"
namespace = getattr(module, "__NAMESPACE__")
print(f'<xs:schema xmlns:xs="http://www.w3.org/2001/XMLSchema" xmlns="{namespace}" targetNamespace="{namespace}" elementFormDefault="qualified">')
root_type = next(cls.__name__ for cls in vars(module).values() if isinstance(cls, type) and cls.__name__ == root) 
print(f'<xs:element name="{root}" type="{root_type}"/>', *written, *simple, "</xs:schema>", sep="\n")
