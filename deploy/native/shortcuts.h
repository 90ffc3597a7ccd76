/* What sessions do most, without the way through Python's general functions: a cell of a column, a field of an API
 * object, a method, a name of a module. setup.py has mypyc call these.
 *
 * No rule of scheduling is here. Each shortcut checks that it has exactly the plain case before it, and leaves all
 * else to the function that Python would have called, or refuses it. */

#pragma once
#include <CPy.h>

/* What is seldom needed stands in a function of its own, so that the plain case saves no registers for it. */
#define SELDOM static __attribute__((noinline, cold))

/* What is called from thousands of places is written out only where gcc knows that it pays. */
#ifdef TRAINED
#define OFTEN static inline
#else
#define OFTEN static __attribute__((noinline))
#endif

/* ---------------------------------------------------------------- cells */

/* Where `column[row]` lies, if that is a cell of a memoryview which may be written to; else NULL. */
static inline char *address_of(PyObject *column, CPyTagged row) {
    if (unlikely(!PyMemoryView_Check(column) || !CPyTagged_CheckShort(row))) return NULL;
    if (unlikely(((PyMemoryViewObject *)column)->flags & (_Py_MEMORYVIEW_RELEASED | _Py_MEMORYVIEW_PIL))) return NULL;
    Py_buffer *view = PyMemoryView_GET_BUFFER(column);
    size_t index = row >> 1; /* one below 0 is beyond the end */
    if (unlikely(view->ndim != 1 || view->readonly || index >= (size_t)view->shape[0])) return NULL;
    return (char *)view->buf + index * view->strides[0];
}

/* As the module struct has it; 0 for all but the machine's own simple ones. */
static inline char format_of(PyObject *column) {
    const char *format = PyMemoryView_GET_BUFFER(column)->format;
    return format[0] && !format[1] ? format[0] : 0;
}

static PyObject *get_item(PyObject *column, CPyTagged row) {
    char *cell = address_of(column, row);
    switch (cell ? format_of(column) : 0) {
        case 'd': return PyFloat_FromDouble(*(double *)cell);
        case 'l': return PyLong_FromLong(*(long *)cell);
        case 'B': return PyLong_FromLong(*(unsigned char *)cell);
        case '?': return Py_NewRef(*cell ? Py_True : Py_False);
    }
    PyObject *index = CPyTagged_AsObject(row), *item = PyObject_GetItem(column, index);
    Py_DECREF(index);
    return item;
}

static inline int has_floats(PyObject *column) {
    const char *format = PyMemoryView_GET_BUFFER(column)->format;
    return likely(format[0] == 'd') && likely(!format[1]);
}

SELDOM double get_any_float(PyObject *column, CPyTagged row) {
    PyObject *item = get_item(column, row);
    if (!item) return CPY_FLOAT_ERROR;
    double amount = PyFloat_AsDouble(item);
    Py_DECREF(item);
    return amount == -1.0 && PyErr_Occurred() ? CPY_FLOAT_ERROR : amount;
}

static double get_float(PyObject *column, CPyTagged row) {
    char *cell = address_of(column, row);
    return likely(cell != NULL) && has_floats(column) ? *(double *)cell : get_any_float(column, row);
}

static int set_item(PyObject *column, CPyTagged row, PyObject *item) {
    char *cell = address_of(column, row);
    if (cell && format_of(column) == '?' && PyBool_Check(item)) {
        *cell = item == Py_True;
        return 0;
    }
    PyObject *index = CPyTagged_AsObject(row);
    int status = PyObject_SetItem(column, index, item);
    Py_DECREF(index);
    return status;
}

SELDOM int set_any_float(PyObject *column, CPyTagged row, double amount) {
    PyObject *item = PyFloat_FromDouble(amount);
    int status = item ? set_item(column, row, item) : -1;
    Py_XDECREF(item);
    return status;
}

static int set_float(PyObject *column, CPyTagged row, double amount) {
    char *cell = address_of(column, row);
    if (unlikely(cell == NULL) || !has_floats(column)) return set_any_float(column, row, amount);
    *(double *)cell = amount;
    return 0;
}

/* ---------------------------------------------------------------- dicts */

/* `pop` with a default. After Python 3.12 the function for it has another name. */
static PyObject *pop_item(PyObject *dict, PyObject *key, PyObject *otherwise) {
#if PY_VERSION_HEX < 0x030D0000
    if (likely(PyDict_CheckExact(dict))) return _PyDict_Pop(dict, key, otherwise);
#endif
    return PyObject_CallMethod(dict, "pop", "OO", key, otherwise);
}

/* ---------------------------------------------------------------- texts */

static inline int is_plain(Py_UCS4 character) {
    return character - ' ' <= '~' - ' ';
}

/* With one dash in a sentence, mypyc would ask Unicode's tables about each of its letters. Most are plain, which the
 * machine finds out about sixteen at once. */
static char is_printable(PyObject *text) {
    int kind = PyUnicode_KIND(text);
    const void *data = PyUnicode_DATA(text);
    for (Py_ssize_t first = 0, count = PyUnicode_GET_LENGTH(text); first < count; first += 16) {
        Py_UCS2 odd = first + 16 > count || kind == PyUnicode_4BYTE_KIND;
        if (!odd && kind == PyUnicode_1BYTE_KIND)
            for (int place = 0; place < 16; place++) odd |= !is_plain(((Py_UCS1 *)data)[first + place]);
        else if (!odd)
            for (int place = 0; place < 16; place++) odd |= !is_plain(((Py_UCS2 *)data)[first + place]);
        for (Py_ssize_t place = first; odd && place < count && place < first + 16; place++) {
            Py_UCS4 character = PyUnicode_READ(kind, data, place);
            if (!is_plain(character) && !Py_UNICODE_ISPRINTABLE(character)) return 0;
        }
    }
    return 1;
}

/* ---------------------------------------------------------------- names */

/* Each place in the code remembers what it found under a name while the dict has not changed, as the interpreter does.
 * After Python 3.11 dicts no longer tell that. */
typedef struct {
    uint64_t version;
    PyObject *found; /* the dict holds it */
} Named;

#if PY_VERSION_HEX < 0x030C0000
SELDOM PyObject *find_named(PyObject *names, PyObject *name, Named *named) {
    PyObject *found = CPyDict_GetItem(names, name);
    if (found && PyDict_CheckExact(names)) *named = (Named){((PyDictObject *)names)->ma_version_tag, found};
    return found;
}

OFTEN PyObject *get_named(PyObject *names, PyObject *name, Named *named) {
    if (likely(PyDict_CheckExact(names) && named->version == ((PyDictObject *)names)->ma_version_tag && named->found))
        return Py_NewRef(named->found);
    return find_named(names, name, named);
}

#define GET_NAMED(names, name) ({ static Named named; get_named(names, name, &named); })
#else
#define GET_NAMED CPyDict_GetItem
#endif

/* ---------------------------------------------------------------- fields */

/* Each place in the code remembers where the class that it saw last has the field, as the interpreter does. Python
 * gives a class another version when it or one of its bases is changed. */
typedef struct {
    PyObject *name;
    unsigned int version;
    int offset; /* 0: it is no slot */
} Slot;

static Slot slot_of(PyTypeObject *type, PyObject *name) {
    PyObject *found = PyUnicode_CheckExact(name) ? _PyType_Lookup(type, name) : NULL; /* gives the class a version */
    Slot slot = {Py_NewRef(name), type->tp_version_tag, 0};
    if (slot.version && type->tp_getattro == PyObject_GenericGetAttr && found && Py_IS_TYPE(found, &PyMemberDescr_Type)
        && PyType_IsSubtype(type, PyDescr_TYPE(found))) {
        PyMemberDef *member = ((PyMemberDescrObject *)found)->d_member;
        if (member->type == T_OBJECT_EX && !(member->flags & ~READONLY)) slot.offset = member->offset;
    }
    return slot;
}

SELDOM PyObject *find_field(PyObject *object, PyObject *name, Slot *slot) {
    Py_XDECREF(slot->name);
    *slot = slot_of(Py_TYPE(object), name);
    return PyObject_GetAttr(object, name);
}

OFTEN PyObject *get_field(PyObject *object, PyObject *name, Slot *slot) {
    if (unlikely(slot->version != Py_TYPE(object)->tp_version_tag || slot->name != name))
        return find_field(object, name, slot);
    PyObject *field = likely(slot->offset) ? *(PyObject **)((char *)object + slot->offset) : NULL;
    return likely(field != NULL) ? Py_NewRef(field) : PyObject_GetAttr(object, name);
}

#undef CPyObject_GetAttr
#define CPyObject_GetAttr(object, name) ({ static Slot slot; get_field(object, name, &slot); })

/* ---------------------------------------------------------------- methods */

/* The same for a method of objects that have no dict in which another one could be. */
typedef struct {
    unsigned int version;
    PyObject *function; /* the class holds it; NULL: it is no such method */
} Method;

SELDOM Method method_of(PyTypeObject *type, PyObject *name) {
    PyObject *found = _PyType_Lookup(type, name);
    int is_plain = type->tp_version_tag && type->tp_getattro == PyObject_GenericGetAttr && !type->tp_dictoffset
        && !PyType_HasFeature(type, Py_TPFLAGS_MANAGED_DICT) && found
        && PyType_HasFeature(Py_TYPE(found), Py_TPFLAGS_METHOD_DESCRIPTOR);
    return (Method){type->tp_version_tag, is_plain ? found : NULL};
}

OFTEN PyObject *call_method(
    PyObject *name, PyObject *const *arguments, size_t count, PyObject *keywords, Method *method
) {
    PyTypeObject *type = Py_TYPE(arguments[0]);
    if (unlikely(method->version != type->tp_version_tag)) *method = method_of(type, name);
    if (!method->function) return PyObject_VectorcallMethod(name, arguments, count, keywords);
    PyObject *function = Py_NewRef(method->function);
    PyObject *answer = PyObject_Vectorcall(function, arguments, PyVectorcall_NARGS(count), keywords);
    Py_DECREF(function);
    return answer;
}

/* mypyc calls this with one name at each place. */
#define PyObject_VectorcallMethod(...) ({ static Method method; call_method(__VA_ARGS__, &method); })
